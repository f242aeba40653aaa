using System.Diagnostics;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.LoadGenerator.Load;

/// <summary>A share consumer of partition 0 that settles its records with its next fetch, as Java's does by default, and has Java's default limits.</summary>
internal sealed class QueueMember(LoadScenario scenario, string group, string id) : IDisposable
{
    private const short FetchVersion = 2;
    private const short HeartbeatVersion = 1;
    private const int LeaveEpoch = -1;
    private const int MaxRecords = 500;
    private const int LongPollMs = 500;
    private const sbyte Accept = 1;
    private const sbyte Release = 2;

    private readonly LoadConnection _connection = new(bufferBytes: 4096);
    private int _epoch;
    private long _settled;

    /// <summary>Empty until the partition is assigned.</summary>
    public Guid TopicId { get; private set; }

    /// <summary>How many accepts the broker has confirmed.</summary>
    public long Settled => Interlocked.Read(ref _settled);

    /// <summary>When the last confirmed accept was sent; its response may be a long poll. Read it after the fetches have ended.</summary>
    public long LastSettled { get; private set; }

    /// <summary>Gets the age of each batch on arrival. Replace it only while no batch is on its way.</summary>
    public LatencyRecorder Recorder { get; set; } = new(expected: 0);

    public Task ConnectAsync(Server server, CancellationToken cancellation) => _connection.ConnectAsync(server, cancellation);

    public async Task BeatAsync(LoadConnection coordinator, string topic, CancellationToken cancellation)
    {
        var request = new ShareGroupHeartbeatRequest
        { GroupId = group, MemberId = id, MemberEpoch = _epoch, SubscribedTopicNames = _epoch == 0 ? [topic] : null };
        var response = await coordinator.AskUntilAsync(request, HeartbeatVersion, static response => response.ErrorCode, cancellation);
        _epoch = response.MemberEpoch;
        TopicId = response.Assignment?.TopicPartitions is [var assigned] ? assigned.TopicId : TopicId;
    }

    public Task LeaveAsync(LoadConnection coordinator, CancellationToken cancellation) => coordinator.AskUntilAsync(
        new ShareGroupHeartbeatRequest { GroupId = group, MemberId = id, MemberEpoch = LeaveEpoch },
            HeartbeatVersion, static left => left.ErrorCode, cancellation);

    /// <summary>Fetches until it is cancelled, and throws if the broker refuses anything.</summary>
    public async Task ConsumeAsync(CancellationToken cancellation)
    {
        ShareFetchRequest.FetchPartition wanted = new();
        var request = new ShareFetchRequest
        {
            GroupId = group,
            MemberId = id,
            MaxWaitMs = LongPollMs,
            MinBytes = 1,
            MaxBytes = 50 << 20,
            MaxRecords = MaxRecords,
            BatchSize = MaxRecords,
            Topics = [new() { TopicId = TopicId, Partitions = [wanted] }],
        };
        for (; ; request.ShareSessionEpoch++)
        {
            long began = Stopwatch.GetTimestamp();
            var response = await _connection.AskAsync(request, FetchVersion, cancellation);
            LoadCalls.Check(response.ErrorCode);
            var fetched = response.Responses is [{ Partitions: [var partition] }] ? partition : new();
            LoadCalls.Check(fetched.ErrorCode);
            LoadCalls.Check(fetched.AcknowledgeErrorCode);
            CountAccepts(wanted.AcknowledgementBatches, began);
            wanted.AcknowledgementBatches = [.. fetched.AcquiredRecords.SelectMany(range => Verdicts(range.FirstOffset, range.LastOffset))];
            if (scenario.Backlog > 0)
            {
                Recorder.Record(began);
            }
            else
            {
                RecordAges(fetched);
            }
        }
    }

    public void Dispose() => _connection.Dispose();

    private static ShareFetchRequest.AcknowledgementBatch Verdict(long first, long last, sbyte type) =>
        new() { FirstOffset = first, LastOffset = last, AcknowledgeTypes = [type] };

    private IEnumerable<ShareFetchRequest.AcknowledgementBatch> Verdicts(long first, long last)
    {
        while (first <= last)
        {
            long failing = scenario.FailsEvery > 0 ? first - (first % scenario.FailsEvery) + scenario.FailsEvery - 1 : long.MaxValue;
            var verdict = first == failing ? Verdict(first, first, Release) : Verdict(first, Math.Min(last, failing - 1), Accept);
            yield return verdict;
            first = verdict.LastOffset + 1;
        }
    }

    private void CountAccepts(List<ShareFetchRequest.AcknowledgementBatch> confirmed, long sent)
    {
        foreach (var range in confirmed.Where(static range => range.AcknowledgeTypes is [Accept]))
        {
            LastSettled = sent;
            Interlocked.Add(ref _settled, range.LastOffset - range.FirstOffset + 1);
        }
    }

    private void RecordAges(ShareFetchResponse.PartitionData fetched)
    {
        var batches = fetched.Records.IsNull ? default : fetched.Records.Memory.Span;
        while (batches.Length >= RecordBatchHeader.Size && new RecordBatchHeader(batches) is var header && header.SizeInBytes <= batches.Length)
        {
            long last = header.LastOffset;
            if (fetched.AcquiredRecords.Exists(range => range.FirstOffset <= last && last <= range.LastOffset))
            {
                Recorder.Record(PacedProducers.DueAt(batches, scenario));
            }

            batches = batches[header.SizeInBytes..];
        }
    }
}
