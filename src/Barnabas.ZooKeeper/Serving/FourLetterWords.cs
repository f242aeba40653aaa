using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Configuration;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>The commands that operators send in place of a first frame, as in <c>echo srvr | nc localhost 2181</c>. Stateless.</summary>
internal static class FourLetterWords
{
    private static readonly Dictionary<string, Func<ClientService, IEnumerable<string>>> Reports = new()
    {
        ["srvr"] = service => [$"Zookeeper version: {Version}", .. Summary(service)],
        ["stat"] = service => [$"Zookeeper version: {Version}", "Clients:", .. Clients(service, withSessions: false), .. Summary(service)],
        ["cons"] = service => Clients(service, withSessions: true),
        ["mntr"] = Metrics,
        ["conf"] = Settings,
        ["envi"] = _ => ["Environment:", $"zookeeper.version={Version}", $"host.name={Environment.MachineName}", $"os.name={RuntimeInformation.OSDescription}"],
        ["dump"] = Ephemerals,
        ["wchs"] = WatchCounts,
        ["wchc"] = service => Grouped(service.Watches.All.ToLookup(watch => $"0x{watch.SessionId:x}", watch => watch.Path)),
        ["wchp"] = service => Grouped(service.Watches.All.ToLookup(watch => watch.Path, watch => $"0x{watch.SessionId:x}")),
        ["srst"] = service => Reset("Server", [service.Traffic]),
        ["crst"] = service => Reset("Connection", [.. service.Connections.Select(connection => connection.Traffic)]),
    };

    /// <summary>Starts with the release of Apache ZooKeeper that ours is compared with, because tools choose features by it.</summary>
    public static string Version => $"3.8.4-barnabas-{BuildVersion.Current}";

    /// <summary>Returns null if the first four bytes of a connection are not a four-letter word.</summary>
    public static string? Answer(ClientService service, int firstBytes)
    {
        string word = Encoding.ASCII.GetString(new JuteWriter().Int(firstBytes).Written.Span);
        lock (service.Gate)
        {
            return word switch
            {
                _ when !word.All(char.IsAsciiLetterLower) => null,
                not "srvr" when !service.Options.FourLetterWords.Any(allowed => allowed == word || allowed == "*") =>
                    $"{word} is not executed because it is not in the whitelist.\n",
                "ruok" => "imok",
                "isro" => service.Mode is null ? "null" : "rw",
                _ when !Reports.ContainsKey(word) => $"{word} is not a command of this server.\n",
                _ when service.Mode is null => "This ZooKeeper instance is not currently serving requests\n",
                _ => string.Join('\n', Reports[word](service)) + '\n',
            };
        }
    }

    private static string AverageLatency(ClientService service) => service.Traffic.AverageMs.ToString("0.0###", CultureInfo.InvariantCulture);

    /// <summary>Apache ZooKeeper counts the root twice, and includes the connection that sent the command. So do we, so that graphs do not jump.</summary>
    private static (int Nodes, int Connections, int Outstanding) Counts(ClientService service) =>
        (service.Tree.Nodes.Count + 1, service.Connections.Count + 1, service.Connections.Sum(connection => connection.Waiting));

    private static string[] Summary(ClientService service) =>
    [
        $"Latency min/avg/max: {service.Traffic.MinMs}/{AverageLatency(service)}/{service.Traffic.MaxMs}",
        $"Received: {service.Traffic.Received}",
        $"Sent: {service.Traffic.Sent}",
        $"Connections: {Counts(service).Connections}",
        $"Outstanding: {Counts(service).Outstanding}",
        $"Zxid: 0x{service.Tree.Zxid:x}",
        $"Mode: {service.Mode}",
        $"Node count: {Counts(service).Nodes}",
    ];

    private static IEnumerable<string> Clients(ClientService service, bool withSessions) => service.Connections
        .Select(client => $" /{client.Peer}[1](queued={client.Waiting},recved={client.Traffic.Received},sent={client.Traffic.Sent}"
            + (withSessions ? $",sid=0x{client.Session.Id:x},to={client.Session.TimeoutMs})" : ")"))
        .Append("");

    private static string[] Metrics(ClientService service) =>
    [
        $"zk_version\t{Version}",
        $"zk_server_state\t{service.Mode}",
        $"zk_avg_latency\t{AverageLatency(service)}",
        $"zk_max_latency\t{service.Traffic.MaxMs}",
        $"zk_min_latency\t{service.Traffic.MinMs}",
        $"zk_packets_received\t{service.Traffic.Received}",
        $"zk_packets_sent\t{service.Traffic.Sent}",
        $"zk_num_alive_connections\t{Counts(service).Connections}",
        $"zk_outstanding_requests\t{Counts(service).Outstanding}",
        $"zk_znode_count\t{Counts(service).Nodes}",
        $"zk_watch_count\t{service.Watches.All.Count()}",
        $"zk_ephemerals_count\t{service.Tree.Ephemerals.Values.Sum(paths => paths.Count)}",
        $"zk_approximate_data_size\t{service.Tree.Size}",
    ];

    private static string[] Settings(ClientService service) =>
    [
        $"clientPort={service.Endpoints.FirstOrDefault(endpoint => endpoint.SecurityProtocol == SecurityProtocol.Plaintext)?.Port ?? -1}",
        $"secureClientPort={service.Endpoints.FirstOrDefault(endpoint => endpoint.SecurityProtocol == SecurityProtocol.Ssl)?.Port ?? -1}",
        $"tickTime={service.Options.TickMs}",
        $"maxClientCnxns={(service.Options.Sockets.MaxConnectionsPerIp is < int.MaxValue and var limit ? limit : 0)}",
        $"minSessionTimeout={service.Options.MinSessionTimeoutMs}",
        $"maxSessionTimeout={service.Options.MaxSessionTimeoutMs}",
        .. service.Settings,
    ];

    private static string[] Ephemerals(ClientService service) =>
    [
        "ephemeral nodes dump:",
        $"Sessions with Ephemerals ({service.Tree.Ephemerals.Count}):",
        .. service.Tree.Ephemerals.SelectMany(owned => Indented($"0x{owned.Key:x}:", owned.Value)),
    ];

    private static string[] WatchCounts(ClientService service) =>
    [
        $"{service.Watches.All.DistinctBy(watch => watch.SessionId).Count()} connections watching {service.Watches.All.DistinctBy(watch => watch.Path).Count()} paths",
        $"Total watches:{service.Watches.All.Count()}",
    ];

    private static IEnumerable<string> Grouped(ILookup<string, string> groups) => groups.SelectMany(group => Indented(group.Key, group)).Append("");

    private static IEnumerable<string> Indented(string head, IEnumerable<string> items) => items.Select(item => "\t" + item).Prepend(head);

    private static string[] Reset(string whose, List<Traffic> counters)
    {
        counters.ForEach(traffic => traffic.Reset());
        return [$"{whose} stats reset."];
    }
}
