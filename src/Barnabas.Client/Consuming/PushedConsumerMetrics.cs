using System.Diagnostics.Metrics;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming;

/// <summary>The metrics that a consumer pushes to the brokers. Updated once per fetch, poll or commit. Thread-safe.</summary>
internal sealed class PushedConsumerMetrics
{
    private readonly PushedMetrics.Total _fetches;
    private readonly PushedMetrics.Total _records;
    private readonly PushedMetrics.Samples _latency;
    private readonly PushedMetrics.Samples _nodeLatency;
    private readonly PushedMetrics.Samples _throttleTime;

    public PushedConsumerMetrics(ConsumerOptions options, Assignment assignment, LagAndLead lagAndLead)
    {
        All = new("consumer", ("group_id", options.GroupId), ("group_instance_id", options.GroupInstanceId), ("client_rack", options.ClientRack));
        _fetches = All.AddTotal("fetch.manager.fetch");
        _records = All.AddTotal("fetch.manager.records.consumed");
        _latency = All.AddSamples("fetch.manager.fetch.latency");
        _nodeLatency = All.AddSamples("node.request.latency");
        _throttleTime = All.AddSamples("fetch.manager.fetch.throttle.time");
        FetchSize = All.AddSamples("fetch.manager.fetch.size");
        CommitLatency = All.AddSamples("coordinator.commit.latency");
        All.AddGauge("coordinator.assigned.partitions", () =>
        {
            lock (assignment.Gate)
            {
                return assignment.All.Count();
            }
        });
        AddGauges("fetch.manager.records.lag.max", lagAndLead.LargestLag);
        AddGauges("fetch.manager.records.lead.min", lagAndLead.SmallestLead);
        AddGauges("fetch.manager.records.lag", lagAndLead.Lags);
        AddGauges("fetch.manager.records.lead", lagAndLead.Leads);
    }

    public PushedMetrics All { get; }

    public PushedMetrics.Samples FetchSize { get; }

    public PushedMetrics.Samples CommitLatency { get; }

    public void OnFetched(int broker, FetchResponse response, TimeSpan took)
    {
        _fetches.Add(1);
        _latency.Record(took.TotalMilliseconds);
        _nodeLatency.Record(took.TotalMilliseconds, broker);
        _throttleTime.Record(response.ThrottleTimeMs);
    }

    public void OnPolled(int records) => _records.Add(records);

    private void AddGauges(string name, Func<IEnumerable<Measurement<long>>> read) => All.AddGauges(
        name, () => read().Select(
            static one => ((double)one.Value, Array.ConvertAll(one.Tags.ToArray(), static tag => KeyValuePair.Create(tag.Key, $"{tag.Value}")))));
}
