using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Shares;

/// <summary>Share coordinators that answer at once, and fence older state epochs.</summary>
internal sealed class FakeShareHost : IShareGroupHost
{
    public ShareGroupSettings Settings { get; set; } = new() { AssignmentIntervalMs = 0 };

    public Dictionary<SharePartitionKey, (int Epoch, long StartOffset)> States { get; } = [];

    /// <summary>The error of a call, by partition.</summary>
    public Func<SharePartitionKey, ErrorCode> ErrorOf { get; set; } = static _ => ErrorCode.None;

    public int Calls { get; private set; }

    public Func<bool>? IsLastDeletionWanted { get; private set; }

    public ShareGroupSettings SettingsOf(string groupId) => Settings;

    public Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset) =>
        States.GetValueOrDefault(key).Epoch is var stored && stored > stateEpoch
            ? Task.FromResult(new ShareStateResult(ErrorCode.FencedStateEpoch) { StateEpoch = stored })
            : Call(key, () => States[key] = (stateEpoch, startOffset));

    public Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted)
    {
        IsLastDeletionWanted = isWanted;
        return Call(key, () => States.Remove(key));
    }

    private Task<ShareStateResult> Call(SharePartitionKey key, Action change)
    {
        Calls++;
        ErrorCode error = ErrorOf(key);
        if (error == ErrorCode.None)
        {
            change();
        }

        return Task.FromResult(new ShareStateResult(error));
    }
}
