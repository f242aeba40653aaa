using System.Globalization;
using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Formatting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>
/// Determines the voters that a new quorum starts with (KIP-853): this node alone, or those given by <c>--initial-controllers</c>. Stateless.
/// </summary>
internal static class InitialControllers
{
    /// <summary>This node as the only voter, at its first controller listener and with a new directory id.</summary>
    /// <exception cref="ToolException">The node has no controller listener.</exception>
    public static InitialVoter[] Standalone(BrokerConfiguration configuration, Random random)
    {
        if (!configuration.IsController)
        {
            throw new ToolException("You can only use --standalone on a controller.");
        }

        string name = ListenerOf(configuration);
        var listener = configuration.AdvertisedListeners.Concat(configuration.Listeners).FirstOrDefault(listener => listener.Name == name)
            ?? throw new ToolException($"No controller listeners found: {name} of controller.listener.names is not one of the listeners.");
        return [new(configuration.NodeId, KafkaUuid.Create(random), name, listener.Host.Length == 0 ? "localhost" : listener.Host, (ushort)listener.Port)];
    }

    /// <summary>
    /// Parses <c>0@one:8082:JEXY6aqzQY-32P5TStzaFg,1@two:8083:MvDxzVmcRsaTz33bUuRU6A</c>: id, host, port and id of the metadata directory.
    /// </summary>
    /// <exception cref="ToolException">The text does not have this form.</exception>
    public static InitialVoter[] Parse(BrokerConfiguration configuration, string text)
    {
        string listener = ListenerOf(configuration);
        InitialVoter[] voters = [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(voter => ParseVoter(listener, voter))];
        if (voters.Length == 0)
        {
            throw new ToolException("No voters given.");
        }

        return voters.GroupBy(static voter => voter.Id).FirstOrDefault(static same => same.Count() > 1) is { } twice
            ? throw new ToolException($"Node id {twice.Key} was specified more than once.")
            : voters;
    }

    private static string ListenerOf(BrokerConfiguration configuration) => configuration.ControllerListenerNames.Count > 0
        ? configuration.ControllerListenerNames[0]
        : throw new ToolException("No controller listeners found: controller.listener.names must name one.");

    private static InitialVoter ParseVoter(string listener, string text)
    {
        int at = text.IndexOf('@');
        int directory = text.LastIndexOf(':');
        int port = directory > 0 ? text.LastIndexOf(':', directory - 1) : -1;
        if (at <= 0 || port <= at + 1
            || !int.TryParse(text.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            || !ushort.TryParse(text.AsSpan(port + 1, directory - port - 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort number)
            || !KafkaUuid.TryParse(text.AsSpan(directory + 1), out Guid directoryId))
        {
            throw new ToolException($"--initial-controllers has '{text}', which is not id@host:port:directory-id, for example 1@localhost:9093:JEXY6aqzQY-32P5TStzaFg.");
        }

        string host = text[(at + 1)..port];
        bool isBracketed = host.StartsWith('[') && host.EndsWith(']');
        if (host.Contains(':') != isBracketed || (isBracketed && !IPAddress.TryParse(host, out _)))
        {
            throw new ToolException($"--initial-controllers has '{text}': put an address with colons in brackets, as in 1@[::1]:9093:JEXY6aqzQY-32P5TStzaFg.");
        }

        return new(id, directoryId, listener, isBracketed ? host[1..^1] : host, number);
    }
}
