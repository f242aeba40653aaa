using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Clusters;
using Barnabas.Operations.Lag;
using Barnabas.Operations.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Explaining;

/// <summary><c>barnabas why</c>: shows the latest events of a topic, partition, group or producer, and what its queues wait for.</summary>
internal sealed class WhyTool : Tool
{
    private const string Kinds = "topic, partition, group, producer, transaction or balancer";

    internal override string Name => "why";

    internal override string Summary => "Shows what last happened to a topic, partition, group or producer, and why.";

    internal override string[] Examples => ["partition orders-0 --bootstrap-server localhost:9092", "group billing --bootstrap-server localhost:9092"];

    internal override IEnumerable<Option> Options => Connection.All;

    internal override IEnumerable<Argument> Arguments => [Kind, Subject];

    private Connection Connection { get; } = Connection.ForReading();

    private Argument<string?> Kind { get; } = new("kind")
    {
        Description = $"One of {Kinds}; disks, for how long writes wait for each disk; memory, for who holds the brokers' memory; "
            + "or changes (the default), for who changed what.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private Argument<string?> Subject { get; } = new("name")
    {
        Description = "The topic, topic-partition, group id, producer id or transactional id. For memory, optionally a user or address.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        var (kind, name) = (run.Parsed.GetValue(Kind) ?? "changes", run.Parsed.GetValue(Subject));
        name ??= kind is "disks" or "memory" or "balancer" or "changes" ? "" : null;
        var query = QueryOf(kind, name ?? throw new UsageException($"Name a {Kinds}, for example: barnabas why group billing."));
        var options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);

        // The result names the brokers that cannot be reached. The client would guess at the reason in a warning.
        options = options with { Logging = NullLoggerFactory.Instance };
        var report = await AskAsync(run, options, query).ConfigureAwait(false);
        if (report.Error == ErrorCode.InvalidRequest)
        {
            throw new ToolException($"The broker runs an older Barnabas, which does not know '{kind}'.");
        }

        if (report.Error != ErrorCode.None)
        {
            throw new ToolException($"The events of {kind} {name} were refused with {ErrorTable.Get(report.Error).Name}; reading them needs the Describe permission.");
        }

        await using var admin = new AdminClient(options);
        var queues = await QueueEvents.FindAsync(admin, query, report, run.Context.NowMs, run.Cancellation).ConfigureAwait(false);
        LagEvents.AgeLookup findAges = places => new LagWatch(admin, run.Context.Time).WatchAsync(places, run.Context.Error.WriteLine, run.Cancellation);
        var (lags, gap) = await PresentState
            .FindAsync(admin, () => StatusRun.CheckAsync(run, options), query, findAges, run.Context.NowMs, run.Cancellation)
            .ConfigureAwait(false);
        report = await SkipEvents.AddAsync(admin, query, report, run.Context.NowMs, run.Cancellation).ConfigureAwait(false);

        // A group's lag is the usual question, and the events of its members may be many.
        Show(run, $"Events of {kind} {name}", query.Kind == HistoryKind.Group ? [.. lags, .. report.Events, .. queues] : [.. report.Events, .. queues, .. lags]);
        if (gap is not null)
        {
            run.Context.Error.WriteLine(gap);
        }

        if (report.Events.Count + queues.Count + lags.Count == 0)
        {
            run.Context.Error.WriteLine(query.Kind switch
            {
                HistoryKind.Changes => "No changes are known. Brokers forget them when they restart; their logs have all.",
                HistoryKind.Balancer => "The brokers have balanced nothing since they started, and barnabas.balancer.mode is off.",
                _ => $"No events of {kind} {name} are known. Check the name; brokers also forget their events when they restart.",
            });
        }

        foreach (int node in report.UnknownNodes)
        {
            run.Context.Error.WriteLine($"The events of broker {node} are unknown: it did not answer, or keeps none.");
        }

        return 0;
    }

    /// <summary>Tries one broker after another, because some may be down or run Apache Kafka.</summary>
    private static async Task<HistoryReport> AskAsync(Invocation run, AdminOptions options, HistoryQuery query)
    {
        await using var cluster = new ClusterClient(options, run.Context.Random);
        var calls = new StatusCalls(cluster, TimeSpan.FromMilliseconds(options.DefaultApiTimeoutMs / 3), options.Time, run.Cancellation);
        string? problem = null;
        foreach (int broker in (await calls.ConnectAsync().ConfigureAwait(false)).Require().Brokers.Keys)
        {
            var (report, failure) = await calls.AskAsync<DescribeClusterResponse, HistoryReport>(
                broker, ApiKey.DescribeCluster, _ => query.ToRequest(), HistoryReport.Of).ConfigureAwait(false);
            if (report is not null)
            {
                return report;
            }

            problem = failure?.Message ?? problem;
        }

        const string NoEvents = "This cluster keeps no events: its brokers run Apache Kafka or an older Barnabas.";
        if (problem is not null || query.Kind != HistoryKind.Group)
        {
            throw new ToolException(problem ?? NoEvents);
        }

        run.Context.Error.WriteLine($"{NoEvents} Only the group's lag is shown.");
        return new HistoryReport(ErrorCode.None, [], []);
    }

    private static HistoryQuery QueryOf(string? kind, string name) => kind switch
    {
        "topic" => new(HistoryKind.Topic, name),
        "partition" => name.LastIndexOfAny(['-', ':']) is > 0 and var end && int.TryParse(name.AsSpan(end + 1), out int index)
            ? new(HistoryKind.Topic, name[..end], index)
            : throw new UsageException($"'{name}' is not a partition: write its topic and number, for example orders-0."),
        "memory" => new(HistoryKind.Memory, name),
        "disks" => new(HistoryKind.Disks, ""),
        "balancer" => new(HistoryKind.Balancer, ""),
        "changes" => new(HistoryKind.Changes, ""),
        "group" => new(HistoryKind.Group, name),
        "producer" => long.TryParse(name, out long id) ? new(HistoryKind.Producer, $"{id}") : new(HistoryKind.Transaction, name),
        "transaction" => new(HistoryKind.Transaction, name),
        _ => throw new UsageException($"'{kind}' is not one of {Kinds}, nor disks, memory or changes."),
    };

    private static void Show(Invocation run, string title, IReadOnlyList<HistoryEvent> events)
    {
        var listing = new Listing(title, "Time", "Source", "Partition", "Event", "Count");
        List<string> lines = [];
        foreach (var happened in events)
        {
            string time = DateTimeOffset.FromUnixTimeMilliseconds(happened.TimeMs).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
            string source = happened.NodeId switch
            {
                HistoryEvent.Controller => "controller",
                HistoryEvent.Client => "client",
                _ => $"broker {happened.NodeId}",
            };
            string? partition = happened.Partition < 0 ? null : $"{happened.Topic}-{happened.Partition}";
            listing.Add(time, source, partition, happened.Text, happened.Count);
            lines.Add($"{time}  {source,-10}  {(partition is null ? "" : $"{partition}: ")}{happened.Text}{(happened.Count > 1 ? $" (the last of {happened.Count})" : "")}");
        }

        run.Results.Show(listing, writer => lines.ForEach(writer.WriteLine));
    }
}
