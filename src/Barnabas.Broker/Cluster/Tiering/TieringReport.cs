using System.Diagnostics.Metrics;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.History;
using Barnabas.Storage.Tiering.Planning;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Shows tiered storage in the metrics, the health check and <c>barnabas why</c>. The lag is read from the logs for each query, so it
/// keeps growing while an upload hangs. Thread-safe.
/// </summary>
internal sealed class TieringReport(NodeContext node, RemoteTier tier, SegmentTransfers transfers, Func<IEnumerable<TieredLeader>> leaders)
{
    private const string Prefix = "kafka.server.brokertopicmetrics.";

    /// <summary>Says what is wrong, or null. It names no topic, because anybody may ask for the node's health.</summary>
    public string? Problem
    {
        get
        {
            if (tier.Problems.Summary is { } summary)
            {
                long waiting = Observed().Sum(static entry => LagBytes(entry.Log));
                return waiting > 0 ? $"{summary}, and {waiting} bytes wait for their upload" : summary;
            }

            return leaders().Any(static leader => leader.Gap is not null) ? "a tiered partition lacks records in both tiers" : null;
        }
    }

    /// <summary>The backup has a check of its own, so a store that only the backup uses is not reported twice.</summary>
    public void Check(Inspection inspection)
    {
        TieredLeader[] led = [.. leaders()];
        TieringWork[] kinds = [.. Enum.GetValues<TieringWork>().Except([TieringWork.Backup, TieringWork.Points, TieringWork.BackupSweep])];
        string[] details = [.. tier.Problems.Describe(kinds), .. from leader in led where leader.Gap is not null select $"{leader.Id}: {leader.Gap}"];
        if (led.Length > 0 && details.Length > 0)
        {
            var problem = ProblemKind.TieringFailing.Of(
                "Tiered storage is failing, so the disks may fill up, and old records may be unreadable.",
                "Check the object store and the brokers' access to it. `barnabas why topic TOPIC` shows the state of each partition.");
            inspection.Report(problem with { Nodes = [node.Id], Details = details });
        }
    }

    public void Declare(Instruments instruments)
    {
        instruments.Gauges(Prefix + "remotecopylagbytes", "Bytes of closed segments that are not uploaded yet.", () => ByTopic(LagBytes));
        instruments.Gauges(
            Prefix + "remotecopylagsegments", "Closed segments that are not uploaded yet.", () => ByTopic(static log => UploadPlan.Pending(log).Count()));
        instruments.Gauges(
            Prefix + "remotelogsizebytes", "Bytes in the remote store, of the partitions that this broker leads.", () => ByTopic(static log => log.Remote.Size));
        instruments.Gauges(
            Prefix + "remotelogmetadatacount",
            "Remote segments of the partitions that this broker leads.",
            () => ByTopic(static log => log.Remote.Finished.Count + log.Remote.Unfinished.Count));
        instruments.Total(Prefix + "remotecopybytes", "Bytes of segments uploaded.", () => transfers.UploadedBytes);
        instruments.Total(Prefix + "remotecopyrequests", "Segments uploaded.", () => transfers.UploadedSegments);
        instruments.Total(Prefix + "remotecopyerrors", "Uploads that failed.", () => tier.Problems.FailuresOf(TieringWork.Upload));
        instruments.Total(Prefix + "remotedeleterequests", "Remote segments deleted.", () => transfers.DeletedSegments);
        instruments.Total(
            Prefix + "remotedeleteerrors",
            "Deletions of remote segments that failed.",
            () => tier.Problems.FailuresOf(TieringWork.Deletion) + tier.Problems.FailuresOf(TieringWork.Sweep));
        instruments.Total(Prefix + "remotefetchbytes", "Bytes downloaded from the remote store.", () => tier.Reader.Counters.DownloadedBytes);
        instruments.Total(Prefix + "remotefetcherrors", "Reads of remote records that failed.", () => tier.Problems.FailuresOf(TieringWork.Read));
        instruments.Gauge("barnabas.remote.storage.failing", "1 while any work of tiered storage fails.", () => Problem is null ? 0 : 1);
        instruments.Gauge("barnabas.remote.storage.cached.bytes", "Bytes of remote records cached on the disk.", () => tier.Reader.Counters.DiskBytes);
        instruments.Total("barnabas.remote.storage.cache.hits", "Reads of remote records that needed no download.", () => tier.Reader.Counters.Hits);
        instruments.Total("barnabas.remote.storage.cache.misses", "Reads of remote records that needed a download.", () => tier.Reader.Counters.Misses);
    }

    /// <summary>Describes the present state of a topic's partitions that this broker leads.</summary>
    public IEnumerable<HistoryEvent> EventsOf(HistoryQuery query)
    {
        long now = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return leaders()
            .Where(leader => leader.Id.Topic == query.Name && (query.Partition < 0 || leader.Id.Partition == query.Partition))
            .SelectMany(leader => Describe(leader).Select(text =>
                new HistoryEvent(now, node.Id, HistoryText.Printable(text)) { Topic = leader.Id.Topic, Partition = leader.Id.Partition }));
    }

    private static long LagBytes(TieredLog log) => UploadPlan.Pending(log).Sum(static segment => (long)segment.Size);

    private IEnumerable<string> Describe(TieredLeader leader)
    {
        if (leader.Observe() is { } log)
        {
            yield return $"tiered: the log starts at {log.LogStart} and its local part at {log.LocalStart}; the store has {log.Remote.Size} bytes, "
                + $"and {LagBytes(log)} bytes of closed segments wait for their upload";
        }

        if (leader.Gap is { } gap)
        {
            yield return gap;
        }

        foreach (string problem in tier.Problems.Of(leader.Id))
        {
            yield return problem;
        }
    }

    private IEnumerable<(string Topic, TieredLog Log)> Observed()
    {
        foreach (TieredLeader leader in leaders())
        {
            if (leader.Observe() is { } log)
            {
                yield return (leader.Id.Topic, log);
            }
        }
    }

    private IEnumerable<Measurement<long>> ByTopic(Func<TieredLog, long> measure) => Observed()
        .GroupBy(static entry => entry.Topic, entry => measure(entry.Log))
        .Select(static topic => Instruments.Series(topic.Sum(), "topic", topic.Key));
}
