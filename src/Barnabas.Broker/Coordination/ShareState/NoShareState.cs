using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.ShareState;

/// <summary>The store of a node without share groups, which refuses every call.</summary>
internal sealed class NoShareState : IShareStateStore
{
    private readonly Task<ShareStateResult> _refused =
        Task.FromResult(new ShareStateResult(ErrorCode.UnsupportedVersion, "Share groups need KRaft mode."));

    public Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset) => _refused;

    public Task<ShareStateResult> ReadAsync(SharePartitionKey key, int leaderEpoch) => _refused;

    public Task<ShareStateResult> WriteAsync(SharePartitionKey key, ShareStateWrite write) => _refused;

    public Task<ShareStateResult> SummarizeAsync(SharePartitionKey key) => _refused;

    public Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted) => _refused;
}
