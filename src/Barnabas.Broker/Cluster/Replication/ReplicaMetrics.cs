using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Replication;

/// <summary>The replicas and logs of a broker. Thread-safe.</summary>
internal sealed class ReplicaMetrics(int brokerId, PartitionTable partitions, Func<MetadataImage> image)
{
    private const string Manager = "kafka.server.replicamanager.";

    private long _shrinks;
    private long _expands;

    private IEnumerable<Partition> Hosted => partitions.Topics.SelectMany(static topic => topic.Hosted).Where(static partition => !partition.Log.IsFailed);

    private IEnumerable<Partition> Led => Hosted.Where(static partition => partition.Role.IsLeader);

    public void Declare(Instruments instruments, LogManager logs)
    {
        instruments.Gauge(Manager + "partitioncount", "Replicas that are online on this broker.", () => Hosted.Count());
        instruments.Gauge(Manager + "leadercount", "Partitions that this broker leads.", () => Led.Count());
        instruments.Gauge(Manager + "underreplicatedpartitions", "Led partitions with a replica out of sync.", () => Led.Count(IsUnderReplicated));
        instruments.Gauge(
            Manager + "underminisrpartitioncount",
            "Led partitions that refuse writes for lack of in-sync replicas.",
            () => Led.Count(static partition => !partition.HasEnoughInSyncReplicas));
        instruments.Gauge(Manager + "reassigningpartitions", "Led partitions that are being reassigned.", () => Led.Count(IsReassigning));
        instruments.Gauge(Manager + "offlinereplicacount", "Replicas on this broker without a usable log.", () => partitions.Topics.Sum(static topic => topic.OfflineCount));
        instruments.Total(Manager + "isrshrinks", "Times that the ISR of a led partition shrank.", () => Interlocked.Read(ref _shrinks));
        instruments.Total(Manager + "isrexpands", "Times that the ISR of a led partition grew.", () => Interlocked.Read(ref _expands));
        instruments.Gauges("kafka.cluster.partition.underreplicated", "1 for a led partition with a replica out of sync; otherwise absent.", () => Each(Led.Where(IsUnderReplicated), static _ => 1));
        instruments.Gauges(
            "kafka.cluster.partition.laststableoffsetlag",
            "Offsets that open transactions hide from read_committed consumers; absent if 0.",
            () => Each(Led.Where(static partition => HiddenIn(partition.Log) > 0), HiddenIn));
        instruments.Gauges(
            "kafka.cluster.partition.replicascount", "Replicas of a led partition.", () => EachLed(partition => StateOf(partition)?.Replicas.Length ?? 0));
        instruments.Gauges(
            "kafka.cluster.partition.atminisr",
            "1 for a led partition with no in-sync replica to spare, otherwise 0.",
            () => Flags(instruments, static partition => partition.IsAtMinIsr));
        instruments.Gauges(
            "kafka.cluster.partition.underminisr",
            "1 for a led partition that refuses writes for lack of in-sync replicas, otherwise 0.",
            () => Flags(instruments, static partition => !partition.HasEnoughInSyncReplicas));
        instruments.Gauges(
            "kafka.topic.partition.current_offset", "High watermark of a led partition.", () => EachLed(static partition => partition.HighWatermark));
        instruments.Gauges("kafka.topic.partition.oldest_offset", "First offset of a led partition.", () => Each(Led, static log => log.LogStartOffset));
        instruments.Gauges("kafka.log.log.size", "Bytes of a replica.", () => Each(Hosted, static log => log.Size));
        instruments.Gauges("kafka.log.log.logstartoffset", "First offset of a replica.", () => Each(Hosted, static log => log.LogStartOffset));
        instruments.Gauges("kafka.log.log.logendoffset", "Next offset of a replica.", () => Each(Hosted, static log => log.LogEndOffset));
        instruments.Gauge("kafka.log.logmanager.offlinelogdirectorycount", "Log directories that have failed.", () => logs.Directories.Count(static directory => !directory.IsOnline));
        instruments.Totals(
            "barnabas.log.salvages",
            "Times that records were cut off a log and kept in a stray.",
            () => Enum.GetValues<SalvageReason>().Select(
                reason => Instruments.Series(logs.Salvages.Of(reason), "reason", reason.ToString().ToLowerInvariant())));
        instruments.Gauge("barnabas.log.damaged.replicas", "Replicas with damage that is not repaired yet.", () => Hosted.Count(static partition => partition.Repair.IsNeeded));
        instruments.Gauges("barnabas.log.directory.size.bytes", "Capacity of the disk of a log directory.", () => Each(logs, static directory => directory.Space.Total));
        instruments.Gauges("barnabas.log.directory.usable.bytes", "Free space on the disk of a log directory.", () => Each(logs, static directory => directory.Space.Usable));
    }

    public void OnChanged(PartitionRegistration old, PartitionRegistration now)
    {
        if (now.Leader == brokerId && now.Isr.Length != old.Isr.Length)
        {
            Interlocked.Increment(ref now.Isr.Length < old.Isr.Length ? ref _shrinks : ref _expands);
        }
    }

    private static long HiddenIn(PartitionLog log) => Math.Max(log.HighWatermark - log.LastStableOffset, 0);

    private static IEnumerable<Measurement<long>> Each(IEnumerable<Partition> some, Func<PartitionLog, long> read) =>
        EachOf(some, partition => read(partition.Log));

    private static IEnumerable<Measurement<long>> Each(LogManager logs, Func<LogDirectory, long> read) =>
        logs.Directories.Where(static directory => directory.IsOnline).Select(directory => Instruments.Series(read(directory), "directory", directory.DirectoryPath));

    private static IEnumerable<Measurement<long>> EachOf(IEnumerable<Partition> some, Func<Partition, long> read) =>
        some.Select(partition => Instruments.Series(read(partition), "topic", partition.Id.Topic, "partition", partition.Id.Partition));

    private IEnumerable<Measurement<long>> EachLed(Func<Partition, long> read) => EachOf(Led, read);

    /// <summary>Trouble comes first, so that the limit on series does not hide it.</summary>
    private IEnumerable<Measurement<long>> Flags(Instruments instruments, Func<Partition, bool> isUnhealthy)
    {
        return EachOf(instruments.Highest(Led, Flag), Flag);

        long Flag(Partition partition) => isUnhealthy(partition) ? 1 : 0;
    }

    /// <summary>As in Kafka, replicas that a reassignment is still adding do not count.</summary>
    private bool IsUnderReplicated(Partition partition) => StateOf(partition) is { } state && state.Isr.Length < state.Replicas.Length - state.AddingReplicas.Length;

    private bool IsReassigning(Partition partition) => StateOf(partition) is { AddingReplicas.IsEmpty: false } or { RemovingReplicas.IsEmpty: false };

    private PartitionRegistration? StateOf(Partition partition) => image().Topics.Partition(partition.TopicId, partition.Id.Partition);
}
