namespace Barnabas.Coordination.ShareState;

/// <summary>What one of the five state APIs asks for one share partition.</summary>
internal abstract record ShareStateOperation(SharePartitionKey Key)
{
    public sealed record Initialize(SharePartitionKey Key, int StateEpoch, long StartOffset) : ShareStateOperation(Key);

    public sealed record Read(SharePartitionKey Key, int LeaderEpoch) : ShareStateOperation(Key);

    public sealed record Write(SharePartitionKey Key, ShareStateWrite Change) : ShareStateOperation(Key);

    public sealed record Summarize(SharePartitionKey Key) : ShareStateOperation(Key);

    public sealed record Delete(SharePartitionKey Key) : ShareStateOperation(Key);
}
