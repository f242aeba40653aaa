using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Cli.SecureClusters;

/// <summary>Where a node runs. It takes four ports in a row: for clients, controllers, brokers and HTTP.</summary>
internal sealed partial record NodeHost(string Name, int Port)
{
    public const int DefaultPort = 9092;

    private const int Ports = 4;
    private const int MaxName = 253;

    public int ControllerPort => Port + 1;

    public int BrokerPort => Port + 2;

    public int HttpPort => Port + 3;

    public IPAddress? Address => IPAddress.TryParse(Name, out var address) ? address : null;

    /// <summary>All interfaces, because a machine's name may resolve to loopback there, and its address may be a router's.</summary>
    public string Bound => IsLoopback ? Name : "";

    private bool IsLoopback => Address is { } address ? IPAddress.IsLoopback(address) : Name == "localhost";

    /// <exception cref="UsageException">An entry is malformed, or the nodes cannot form a cluster.</exception>
    public static NodeHost[] ParseAll(string list)
    {
        NodeHost[] hosts = [.. list.Split(',').Select(Parse)];
        foreach (var (index, host) in hosts.Index())
        {
            if (hosts.Take(index).FirstOrDefault(host.Overlaps) is { } other)
            {
                throw new UsageException($"{other} and {host} would share ports: a node takes {Ports} in a row, so name another host or port.");
            }

            if (host.IsLoopback != hosts[0].IsLoopback)
            {
                throw new UsageException($"{hosts[0].Name} and {host.Name} cannot reach each other: use loopback for all nodes or for none.");
            }
        }

        return hosts;
    }

    /// <exception cref="UsageException">The text is malformed.</exception>
    public static NodeHost Parse(string text)
    {
        var parts = Form().Match(text.Trim().ToLowerInvariant()).Groups;
        int port = parts["port"].Success ? int.Parse(parts["port"].Value, CultureInfo.InvariantCulture) : DefaultPort;
        var host = new NodeHost(parts["name"].Value, port);
        if (!host.HasValidName())
        {
            throw new UsageException($"'{text}' is not the address of a machine: write it like kafka-1, 10.0.0.1:9092 or [fd00::1].");
        }

        return port >= 1 && host.HttpPort <= IPEndPoint.MaxPort
            ? host
            : throw new UsageException($"The port of {host} must be from 1 to {IPEndPoint.MaxPort - Ports + 1}.");
    }

    public override string ToString() => $"{Name}:{Port}";

    [GeneratedRegex(@"\A(?<name>\[[0-9a-f:]+\]|[a-z0-9.-]+)(:(?<port>[0-9]{1,9}))?\z")]
    private static partial Regex Form();

    private bool Overlaps(NodeHost other) => other.Name == Name && Math.Abs(other.Port - Port) < Ports;

    private bool HasValidName()
    {
        if (Address is { } address)
        {
            // .NET also takes "1" and "10.1" for addresses.
            return address.GetAddressBytes().Any(static part => part != 0) && (Name[0] == '[' || Name == $"{address}");
        }

        string[] labels = Name.Split('.');
        return Name.Length <= MaxName
            && labels.All(static label => label is [not ('-' or '['), ..] and [.., not '-'] and { Length: < 64 })
            && !labels[^1].All(char.IsAsciiDigit);
    }
}
