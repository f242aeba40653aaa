using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Clusters;

/// <summary><c>kafka-cluster list-endpoints</c>: shows the addresses of the brokers, or of the controllers if it is connected to those.</summary>
internal sealed class ListEndpointsTool(ClusterTool cluster) : Tool
{
    private const int WidestRackWithoutRacks = 10;

    internal override string Name => "list-endpoints";

    internal override string Summary => "Shows where the brokers listen.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092"];

    internal override IEnumerable<Option> Options => [IncludeFenced];

    private Option<bool> IncludeFenced { get; } = Flags.Switch("--include-fenced-brokers", "Also lists fenced brokers.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        bool asksControllers = cluster.AsksControllers(run);
        if (asksControllers && run.Has(IncludeFenced))
        {
            throw new UsageException("The option --include-fenced-brokers is only supported with --bootstrap-server option");
        }

        await using var admin = await cluster.OpenAdminAsync(run).ConfigureAwait(false);
        var described = await admin.DescribeClusterAsync(new DescribeClusterOptions { IncludeFencedBrokers = run.Has(IncludeFenced) }, run.Cancellation).ConfigureAwait(false);
        if (asksControllers)
        {
            ShowControllers(run, described.Nodes);
        }
        else
        {
            ShowBrokers(run, described);
        }

        return 0;
    }

    private static void ShowBrokers(Invocation run, ClusterDescription described)
    {
        (BrokerNode Node, string State)[] brokers =
        [
            .. described.Nodes.Select(static node => (node, "unfenced")).Concat(described.FencedNodes.Select(static node => (node, "fenced"))).OrderBy(static broker => broker.node.Id),
        ];
        var listing = new Listing("Endpoints", "Id", "Host", "Port", "Rack", "State", "Endpoint Type");
        foreach (var (node, state) in brokers)
        {
            listing.Add(node.Id, node.Host, node.Port, node.Rack, state, "broker");
        }

        run.Results.Show(listing, writer =>
        {
            var (host, rack) = Widths(brokers.Select(static broker => broker.Node));
            Write("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
            foreach (var (node, state) in brokers)
            {
                Write(node.Id.ToString(CultureInfo.InvariantCulture), node.Host, node.Port.ToString(CultureInfo.InvariantCulture), node.Rack ?? "null", state, "broker");
            }

            void Write(string id, string at, string port, string where, string state, string type) =>
                writer.WriteLine($"{id,-10} {at.PadRight(host)} {port,-10} {where.PadRight(rack)} {state,-10} {type,-15}");
        });
    }

    /// <summary>Shows controllers, which have no state.</summary>
    private static void ShowControllers(Invocation run, IReadOnlyCollection<BrokerNode> controllers)
    {
        var listing = new Listing("Endpoints", "Id", "Host", "Port", "Rack", "Endpoint Type");
        foreach (var node in controllers)
        {
            listing.Add(node.Id, node.Host, node.Port, node.Rack, "controller");
        }

        run.Results.Show(listing, writer =>
        {
            var (host, rack) = Widths(controllers);
            Write("ID", "HOST", "PORT", "RACK", "ENDPOINT_TYPE");
            foreach (var node in controllers)
            {
                Write(node.Id.ToString(CultureInfo.InvariantCulture), node.Host, node.Port.ToString(CultureInfo.InvariantCulture), node.Rack ?? "null", "controller");
            }

            void Write(string id, string at, string port, string where, string type) =>
                writer.WriteLine($"{id,-10} {at.PadRight(host)} {port,-10} {where.PadRight(rack)} {type,-15}");
        });
    }

    private static (int Host, int Rack) Widths(IEnumerable<BrokerNode> nodes) => (
        nodes.Max(static node => node.Host.Length),
        nodes.Select(static node => node.Rack).OfType<string>().Select(static name => name.Length).DefaultIfEmpty(WidestRackWithoutRacks).Max());
}
