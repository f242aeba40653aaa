using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Elections;

/// <summary>Reads from another broker what a damaged replica would have to copy again, and checks it. Used once.</summary>
internal sealed class SourceScan(PeerQuestions peers, int brokerId, Partition damaged, int leaderEpoch, long from)
{
    private const int FetchBytes = 1024 * 1024;
    private const int MaxFailures = 10;

    private readonly long _end = damaged.Log.LogEndOffset;
    private long _offset = from;
    private int _failures;
    private bool _hasSkipped;

    public int BrokerId => brokerId;

    public bool IsIntact { get; private set; }

    /// <summary>The offset up to which the broker is known to have the same records, by their epochs.</summary>
    public long SharedEnd { get; private set; }

    /// <summary>Why the broker cannot be the source, once that is known.</summary>
    public string? Fault { get; private set; }

    /// <summary>Reads the next records. Returns false if that has to be repeated after a backoff.</summary>
    public async Task<bool> StepAsync()
    {
        var answer = await peers.AskAsync<FetchResponse, Answer>(brokerId, ApiKey.Fetch, FetchOf, Read).ConfigureAwait(false);
        ErrorCode error = answer switch
        {
            null => ErrorCode.RequestTimedOut,
            { Error: ErrorCode.None } => Check(answer),
            { Error: ErrorCode.OffsetOutOfRange } => await SkipDeletedAsync().ConfigureAwait(false),
            _ => answer.Error,
        };
        _failures = error == ErrorCode.None ? 0 : _failures + 1;
        if (error == ErrorCode.CorruptMessage)
        {
            Fault = $"is damaged at offset {_offset}";
        }
        else if (_failures == MaxFailures)
        {
            Fault = $"cannot be read at offset {_offset} ({ErrorTable.Get(error).Name})";
        }

        return error == ErrorCode.None;
    }

    private static Answer Read(FetchResponse response) => response.Responses is [{ Partitions: [var data] }]
        ? new Answer(data.ErrorCode, data.HighWatermark, data.Records.IsNull ? [] : data.Records.Memory.ToArray())
        {
            Holes = HolesField.Read(data.UnknownTaggedFields),
        }
        : new Answer(response.ErrorCode, long.MaxValue, []);

    private FetchRequest FetchOf(short version)
    {
        var asked = new FetchRequest.FetchPartition
        {
            Partition = damaged.Id.Partition,
            CurrentLeaderEpoch = leaderEpoch,
            FetchOffset = _offset,
            PartitionMaxBytes = FetchBytes,
        };
        return PeerRequests.Fetch(version, [new() { Topic = damaged.Id.Topic, TopicId = damaged.TopicId, Partitions = [asked] }]);
    }

    private ErrorCode Check(Answer answer)
    {
        if (answer.Holes is [var hole, ..])
        {
            Fault = $"lacks the offsets {hole.From} to {hole.End - 1}";
            return ErrorCode.None;
        }

        if (answer.Records.Length == 0)
        {
            // A quota or a remote store may hold records back.
            return _offset >= answer.HighWatermark ? OnEnd() : ErrorCode.OffsetNotAvailable;
        }

        RecordBatchFault fault = FetchedBatches.Check(answer.Records, out int validBytes);
        ReadOnlyMemory<byte> rest = answer.Records.AsMemory(0, validBytes);
        while (BatchFrame.TryParse(rest.Span, out BatchFrame frame) && FetchedBatches.OffsetsOfFirst(rest) is var (first, last))
        {
            // The checksum covers neither field.
            if (last < _offset || frame.LeaderEpoch > leaderEpoch)
            {
                return ErrorCode.CorruptMessage;
            }

            if (first > _offset && HadRecordsBefore(first))
            {
                Fault = $"lacks the offsets {_offset} to {first - 1}";
                return ErrorCode.None;
            }

            if (!_hasSkipped && last < _end && frame.LeaderEpoch >= 0 && frame.LeaderEpoch == damaged.Log.Epochs.EpochOf(last))
            {
                SharedEnd = last + 1;
            }

            _offset = last + 1;
            rest = rest[(int)frame.Size..];
        }

        if (validBytes == 0 || fault is not (RecordBatchFault.None or RecordBatchFault.Incomplete))
        {
            return ErrorCode.CorruptMessage;
        }

        IsIntact = _offset >= _end;
        return ErrorCode.None;
    }

    /// <summary>Tells a hole from a gap that compaction has left, perhaps under an earlier cleanup policy.</summary>
    private bool HadRecordsBefore(long next)
    {
        var log = damaged.Log;
        if (log.Config.IsCompacted)
        {
            return false;
        }

        using var own = log.Read(_offset, maxBytes: 1, minOneMessage: true, next).Records;
        return own is not null || log.Damage.HasHoleIn(_offset, next);
    }

    /// <summary>A shorter log gets the rest from the leader, unless a hole is in its way.</summary>
    private ErrorCode OnEnd()
    {
        IsIntact = !damaged.Role.IsLeader || !damaged.Log.Damage.HasHoleIn(_offset, _end);
        Fault = IsIntact ? null : $"has nothing from offset {_offset} on";
        return ErrorCode.None;
    }

    private async Task<ErrorCode> SkipDeletedAsync()
    {
        var asked = new ListOffsetsRequest.ListOffsetsPartition
        {
            PartitionIndex = damaged.Id.Partition,
            CurrentLeaderEpoch = leaderEpoch,
            Timestamp = ListOffsetsTimestamp.Earliest,
        };
        var request = new ListOffsetsRequest
        {
            ReplicaId = PeerRequests.DebuggingReplicaId,
            Topics = [new() { Name = damaged.Id.Topic, Partitions = [asked] }],
        };
        var response = await peers.AskAsync(brokerId, request, static response => response).ConfigureAwait(false);
        if (response?.Topics is not [{ Partitions: [{ ErrorCode: ErrorCode.None, Offset: var start }] }])
        {
            return ErrorCode.OffsetOutOfRange;
        }

        if (start <= _offset)
        {
            return OnEnd();
        }

        if (damaged.Role.IsLeader && start > damaged.Log.LogStartOffset)
        {
            Fault = $"has nothing before offset {start}";
        }

        _hasSkipped |= start > damaged.Log.LogStartOffset;
        _offset = start;
        return ErrorCode.None;
    }

    private sealed record Answer(ErrorCode Error, long HighWatermark, byte[] Records)
    {
        public List<(long From, long End)>? Holes { get; init; }
    }
}
