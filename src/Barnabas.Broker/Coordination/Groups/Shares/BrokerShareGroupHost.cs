using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.ShareState;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>Gives the group coordinators of this broker the settings of share groups, and access to their share state. Thread-safe.</summary>
internal sealed class BrokerShareGroupHost(CurrentConfiguration configuration, Func<MetadataImage> image, IShareStateStore store) : IShareGroupHost
{
    public ShareGroupSettings SettingsOf(string groupId)
    {
        BrokerConfiguration broker = configuration.Value;
        var own = image().Configurations.Of(new(ConfigResourceType.Group, groupId));
        int sessionTimeoutMs = GroupConfiguration.Get(GroupConfigs.ShareSessionTimeoutMs, own, broker);
        int heartbeatIntervalMs = GroupConfiguration.Get(GroupConfigs.ShareHeartbeatIntervalMs, own, broker);
        return new()
        {
            SessionTimeoutMs = sessionTimeoutMs,
            HeartbeatIntervalMs = GroupConfigurationRules.HeartbeatIntervalWithin(sessionTimeoutMs, heartbeatIntervalMs),
            AssignmentIntervalMs = GroupConfiguration.Get(GroupConfigs.ShareAssignmentIntervalMs, own, broker),
            MaxSize = broker.Get(SharingConfigs.GroupShareMaxSize),
            InitializeRetryIntervalMs = broker.Get(SharingConfigs.GroupShareInitializeRetryIntervalMs),
        };
    }

    public async Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset)
    {
        ShareStateResult result = await store.InitializeAsync(key, stateEpoch, startOffset).ConfigureAwait(false);
        return result.Error == ErrorCode.FencedStateEpoch
            ? result with { StateEpoch = (await store.SummarizeAsync(key).ConfigureAwait(false)).StateEpoch }
            : result;
    }

    public Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted) => store.DeleteAsync(key, isWanted);
}
