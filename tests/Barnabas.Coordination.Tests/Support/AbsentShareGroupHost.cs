using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Support;

/// <summary>The host of a shard that was created without a broker, and so cannot reach a share coordinator.</summary>
internal sealed class AbsentShareGroupHost : IShareGroupHost
{
    private static readonly Task<ShareStateResult> Unavailable = Task.FromResult(new ShareStateResult(ErrorCode.CoordinatorNotAvailable));

    public ShareGroupSettings SettingsOf(string groupId) => new();

    public Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset) => Unavailable;

    public Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted) => Unavailable;
}
