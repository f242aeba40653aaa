using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>One request in a share session: a ShareFetch if it has a <see cref="Grant"/>, otherwise a ShareAcknowledge. Immutable.</summary>
internal sealed record ShareCall(ShareSession Session, int Epoch, long SentMs, List<PartitionAcknowledgements> Acknowledgements)
{
    /// <summary>The first version with <c>share.acquire.mode</c> and renewals.</summary>
    public const short FirstWithRenewals = 2;

    public FetchGrant? Grant { get; init; }

    public bool IsRenewal { get; init; }

    /// <inheritdoc cref="ShareMachine.IsPaused"/>
    public bool? IsPaused { get; init; }

    /// <summary>The partitions that a fetch reads.</summary>
    public Dictionary<PartitionId, SessionPartition> Fetched { get; init; } = [];

    /// <summary>Those of <see cref="Fetched"/> that are new to the session.</summary>
    public List<PartitionId> Added { get; init; } = [];

    public List<PartitionId> Forgotten { get; init; } = [];

    public ShareFetchRequest ToFetch(ShareContext context, short version)
    {
        var ranges = Acknowledgements.ToDictionary(static one => one.Partition.Id, static one => one.Ranges);
        return new()
        {
            GroupId = context.Group,
            MemberId = context.MemberId,
            ShareSessionEpoch = Epoch,
            UnknownTaggedFields = SharePauseField.Of(IsPaused),
            MaxWaitMs = Grant!.Value.WaitMs,
            MinBytes = context.Options.FetchMinBytes,
            MaxBytes = context.Options.FetchMaxBytes,
            MaxRecords = Grant.Value.Records,
            BatchSize = Grant.Value.Records,
            ShareAcquireMode = (sbyte)(version >= FirstWithRenewals ? context.Options.ShareAcquireMode : ShareAcquireMode.BatchOptimized),
            Topics =
            [
                .. Added.Union(ranges.Keys).GroupBy(static id => id.TopicId).Select(topic => new ShareFetchRequest.FetchTopic
                {
                    TopicId = topic.Key,
                    Partitions = [.. topic.Select(id => FetchPartition(id, ranges.GetValueOrDefault(id) ?? []))],
                }),
            ],
            ForgottenTopicsData =
            [
                .. Forgotten.GroupBy(static id => id.TopicId, static id => id.Index)
                    .Select(static topic => new ShareFetchRequest.ForgottenTopic { TopicId = topic.Key, Partitions = [.. topic] }),
            ],
        };
    }

    public ShareAcknowledgeRequest ToAcknowledge(ShareContext context) => new()
    {
        GroupId = context.Group,
        MemberId = context.MemberId,
        ShareSessionEpoch = Epoch,
        IsRenewAck = IsRenewal,
        UnknownTaggedFields = SharePauseField.Of(IsPaused),
        Topics =
        [
            .. Acknowledgements.GroupBy(static one => one.Partition.Id.TopicId).Select(static topic => new ShareAcknowledgeRequest.AcknowledgeTopic
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(AcknowledgePartition)],
            }),
        ],
    };

    private static ShareFetchRequest.FetchPartition FetchPartition(PartitionId id, List<AcknowledgedRange> ranges) => new()
    {
        PartitionIndex = id.Index,
        AcknowledgementBatches = ranges.ConvertAll(static range =>
            new ShareFetchRequest.AcknowledgementBatch { FirstOffset = range.First, LastOffset = range.Last, AcknowledgeTypes = [(sbyte)range.Type] }),
    };

    private static ShareAcknowledgeRequest.AcknowledgePartition AcknowledgePartition(PartitionAcknowledgements one) => new()
    {
        PartitionIndex = one.Partition.Id.Index,
        AcknowledgementBatches = one.Ranges.ConvertAll(static range =>
            new ShareAcknowledgeRequest.AcknowledgementBatch { FirstOffset = range.First, LastOffset = range.Last, AcknowledgeTypes = [(sbyte)range.Type] }),
    };
}
