using Barnabas.Coordination.ShareState;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>What share groups need from their broker: their settings, and the share coordinators. Thread-safe; no call blocks.</summary>
internal interface IShareGroupHost
{
    ShareGroupSettings SettingsOf(string groupId);

    /// <summary>Replaces the state of a share partition with an empty one. With FENCED_STATE_EPOCH the result has the stored epoch, if that is known.</summary>
    Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset);

    /// <summary>Deletes the state of a share partition. No attempt starts once <paramref name="isWanted"/>, which runs on any thread, returns false.</summary>
    Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted);
}
