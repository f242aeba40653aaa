using System.Collections.Immutable;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metrics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Metadata.Status;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sickness;

/// <summary>Names the sick brokers in the log, the status and a gauge. One loop calls <see cref="Update"/>; the rest is thread-safe.</summary>
internal sealed partial class SicknessReport(Func<MetadataImage> image, TimeProvider time, ILogger logger)
{
    private volatile ImmutableSortedDictionary<int, Case> _cases = ImmutableSortedDictionary<int, Case>.Empty;

    public void Update(ImmutableSortedDictionary<int, SickBroker> verdicts)
    {
        if (verdicts.IsEmpty && _cases.IsEmpty)
        {
            return;
        }

        // A fenced broker is reported as down.
        var sick = verdicts.RemoveRange(verdicts.Keys.Where(id => !image().Cluster.IsActive(id)));

        foreach (SickBroker broker in sick.Values.Where(broker => !_cases.ContainsKey(broker.Id)))
        {
            LogSick(broker.Id, broker.Evidence);
        }

        foreach (int id in _cases.Keys.Where(id => !sick.ContainsKey(id) && image().Cluster.IsActive(id)))
        {
            LogTrusted(id);
        }

        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        _cases = sick.ToImmutableSortedDictionary(
            static entry => entry.Key, entry => new Case(entry.Value, _cases.GetValueOrDefault(entry.Key)?.SinceMs ?? nowMs));
    }

    public void Declare(Instruments instruments) => instruments.Gauges(
        "barnabas.sick.broker.delay.ms",
        "The measured delay of each broker that this broker takes for sick or has on probation; absent otherwise.",
        () => _cases.Values.Select(static one => Instruments.Series(one.Broker.DelayMs, "broker", $"{one.Broker.Id}", "symptom", one.Broker.Label)));

    public void Check(Inspection inspection)
    {
        foreach (var (broker, sinceMs) in _cases.Values)
        {
            Problem problem = broker.IsRecovering
                ? ProblemKind.BrokerSick.Of(
                    $"Broker {broker.Id} was sick: {broker.Evidence}.",
                    $"The broker returns to its partitions by itself {ReturnOf(broker)}. A restart of that node ends the wait.")
                : ProblemKind.BrokerSick.Of(
                    $"Broker {broker.Id} is sick: {broker.Evidence}.",
                    $"Check the disks, the CPU and the network of node {broker.Id}. Meanwhile, partitions with enough other "
                        + "replicas go on without that broker: see docs/operate/failover.md.");
            ILookup<bool, PartitionName> byMembership = ReplicasOf(broker.Id);
            PartitionName[] waiting = broker.IsRecovering ? [] : [.. byMembership[true]];
            inspection.Report(problem with
            {
                Nodes = [broker.Id],
                Partitions = [.. waiting, .. byMembership[false]],
                Details = waiting is [] ? [] : [$"Writes still wait for broker {broker.Id} in {Listed(waiting)}."],
                SinceMs = sinceMs,
            });
        }
    }

    private static string Listed(PartitionName[] partitions) => StatusWords.Listed(partitions.Select(static id => $"{id}"));

    /// <summary>The partitions of a broker, by whether the broker is in their ISRs.</summary>
    private ILookup<bool, PartitionName> ReplicasOf(int brokerId)
    {
        var replicas = from topic in image().Topics.ById.Values
                       from partition in topic.Partitions.Index()
                       where partition.Item.Replicas.Contains(brokerId)
                       orderby topic.Name, partition.Index
                       select (IsInSync: partition.Item.Isr.Contains(brokerId), Name: new PartitionName(topic.Name, partition.Index));
        return replicas.ToLookup(static replica => replica.IsInSync, static replica => replica.Name);
    }

    private static string ReturnOf(SickBroker broker) =>
        broker.ProbationLeftMs is { } leftMs ? $"in {(leftMs + 999) / 1000} s, if it stays well" : "once it has been well for a while";

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Broker {Broker} is sick: {Evidence}. Partitions with enough other replicas go on without that broker until it has "
            + "recovered. Check its disks, CPU and network")]
    private partial void LogSick(int broker, string evidence);

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {Broker} no longer counts as sick")]
    private partial void LogTrusted(int broker);

    private sealed record Case(SickBroker Broker, long SinceMs);
}
