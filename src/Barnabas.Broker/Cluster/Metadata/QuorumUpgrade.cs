using Barnabas.Broker.Controllers;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// UpdateFeatures for <c>kraft.version</c>, whose level is not in the metadata but in control records of the log. Other features are left to the controller.
/// Thread-safe.
/// </summary>
/// <param name="peer">This node's quorum.</param>
/// <param name="current">The current level.</param>
/// <param name="isReachable">Whether this node has a controller listener, whose address the upgrade writes to the log.</param>
internal sealed class QuorumUpgrade(IQuorumPeer peer, Func<short> current, bool isReachable)
{
    private const sbyte Upgrade = 1;

    /// <param name="request">Any update of features.</param>
    /// <param name="version">The request's version. The first has a flag instead of an upgrade type.</param>
    /// <param name="updateOthers">Updates the features that are in the metadata.</param>
    public async Task<UpdateFeaturesResponse> UpdateAsync(UpdateFeaturesRequest request, short version, Func<UpdateFeaturesRequest, Task<UpdateFeaturesResponse>> updateOthers)
    {
        if (request.FeatureUpdates.Find(static update => update.Feature == FeatureName.KRaftVersion) is not { } own)
        {
            return await updateOthers(request).ConfigureAwait(false);
        }

        // All features are updated or none, so the others are validated first.
        UpdateFeaturesResponse response = await updateOthers(Without(own, request, isDryRun: true)).ConfigureAwait(false);
        if (response.ErrorCode != ErrorCode.None)
        {
            return response;
        }

        bool isUpgrade = version == 0 ? !own.AllowDowngrade : own.UpgradeType == Upgrade;
        if (await RefuseAsync(own.MaxVersionLevel, isUpgrade, request.ValidateOnly).ConfigureAwait(false) is { } reason)
        {
            return new() { ErrorCode = ErrorCode.InvalidUpdateVersion, ErrorMessage = $"Invalid update version {own.MaxVersionLevel} for feature {own.Feature}. {reason}" };
        }

        // Even without other features this waits until the new level is committed.
        response = await updateOthers(Without(own, request, request.ValidateOnly)).ConfigureAwait(false);
        if (version <= 1 && response.ErrorCode == ErrorCode.None)
        {
            response.Results = request.FeatureUpdates.ConvertAll(
                static update => new UpdateFeaturesResponse.UpdatableFeatureResult { Feature = update.Feature, ErrorMessage = null });
        }

        return response;
    }

    private static UpdateFeaturesRequest Without(UpdateFeaturesRequest.FeatureUpdateKey own, UpdateFeaturesRequest request, bool isDryRun) =>
        new() { TimeoutMs = request.TimeoutMs, FeatureUpdates = [.. request.FeatureUpdates.Where(update => update != own)], ValidateOnly = isDryRun };

    /// <summary>Upgrades, or returns the reason why it cannot.</summary>
    private async Task<string?> RefuseAsync(short level, bool isUpgrade, bool isDryRun)
    {
        VersionRange range = SupportedFeatures.All[FeatureName.KRaftVersion];
        if (!range.Contains(level))
        {
            return $"The controllers only support versions {range}";
        }

        if (!isUpgrade)
        {
            return level == current() ? null : "Can't downgrade the version of this feature.";
        }

        if (!isReachable && level > current())
        {
            return "This node has no controller listener. Add one to listeners and controller.listener.names, and restart it.";
        }

        QuorumResponse response = await peer.AskAsync(new UpgradeVotersRequest(level, isDryRun)).ConfigureAwait(false);
        return response.Error switch
        {
            ErrorCode.None => null,
            ErrorCode.NotLeaderOrFollower => throw new ControllerUnavailableException("This node is not the active controller."),
            _ => (response as VoterResponse)?.Message ?? response.Error.ToString(),
        };
    }
}
