using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Server;

/// <summary><c>barnabas server health</c>: checks that the configured broker responds, for container health checks.</summary>
internal static class ServerHealthCommand
{
    public static Command Create()
    {
        var arguments = new ServerArguments();
        var command = new Command("health", "Checks that the configured broker responds; the exit code is 0 if it does.\n\nExample:\n  barnabas server health config/server.properties");
        arguments.AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(() => arguments.Properties(parsed), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Func<Dictionary<string, string>> read, CancellationToken cancellation)
    {
        try
        {
            Dictionary<string, string> properties = read();
            string address = AddressOf(properties);
            bool hasTls = HasTls(properties);
            await BrokerProbe.RequireAsync(address, TimeProvider.System, cancellation, hasTls);
            if (hasTls)
            {
                await BrokerProbe.RequireHangUpAsync(address, TimeProvider.System, cancellation);
            }

            Console.WriteLine($"A broker answers at {address}.");
            return 0;
        }
        catch (Exception failure) when (failure is ConfigurationException or ToolException)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }

    /// <summary>
    /// The address of the listener to ask, as this machine reaches it. The rest of the configuration does not matter: in a container some of it may be
    /// known to the broker's process alone.
    /// </summary>
    internal static string AddressOf(IReadOnlyDictionary<string, string> properties)
    {
        string listener = ListenerOf(properties);
        string address = listener[(listener.IndexOf("://", StringComparison.Ordinal) + 3)..];
        string host = address[..Math.Max(0, address.LastIndexOf(':'))];
        return host is "" or "0.0.0.0" or "[::]" ? "localhost" + address[host.Length..] : address;
    }

    internal static bool HasTls(IReadOnlyDictionary<string, string> properties)
    {
        string name = NameOf(ListenerOf(properties));
        string protocol = Split(properties.GetValueOrDefault("listener.security.protocol.map"))
            .Select(static entry => entry.Split(':', StringSplitOptions.TrimEntries))
            .FirstOrDefault(entry => entry[0].Equals(name, StringComparison.OrdinalIgnoreCase))?[^1] ?? name;
        return protocol.ToUpperInvariant() is "SSL" or "SASL_SSL";
    }

    /// <summary>The first listener for clients. A controller has none, and is asked on its own.</summary>
    private static string ListenerOf(IReadOnlyDictionary<string, string> properties)
    {
        string[] controllers = Split(properties.GetValueOrDefault("controller.listener.names"));
        return Split(properties.GetValueOrDefault("listeners") ?? "PLAINTEXT://:9092")
            .MinBy(listener => controllers.Contains(NameOf(listener), StringComparer.OrdinalIgnoreCase))
            ?? throw new ConfigurationException("listeners is empty.");
    }

    private static string NameOf(string listener) => listener.Split("://")[0];

    private static string[] Split(string? list) => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
