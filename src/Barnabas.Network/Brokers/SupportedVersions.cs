using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Network.Brokers;

/// <summary>The API versions that a broker supports, and the choice of one that this side supports too. Immutable.</summary>
internal sealed class SupportedVersions
{
    private readonly Dictionary<int, ApiVersionsResponse.ApiVersion> _ranges = [];

    public SupportedVersions(ApiVersionsResponse response)
    {
        foreach (var api in response.ApiKeys)
        {
            _ranges[api.ApiKey] = api;
        }

        foreach (var feature in response.FinalizedFeatures)
        {
            Features[feature.Name] = feature.MaxVersionLevel;
        }
    }

    /// <summary>The finalized features and their levels, for example <c>group.version</c>.</summary>
    public Dictionary<string, short> Features { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the range of versions that the broker supports for an API; null if it does not support the API.</summary>
    public (short Lowest, short Highest)? Find(ApiKey key) => _ranges.TryGetValue((int)key, out var range) ? (range.MinVersion, range.MaxVersion) : null;

    /// <summary>
    /// Returns the highest version that both sides support, up to the caller's <paramref name="highest"/>. If there is none, <paramref name="failure"/> creates
    /// the exception: see <see cref="BrokerLinkOptions.Failure"/>.
    /// </summary>
    public short Choose(ApiKey key, short highest, Func<ErrorCode, string, Exception?, Exception> failure)
    {
        var ours = ApiTable.Find(key)!;
        short max = Math.Min(highest, ours.HighestStableVersion);
        if (Find(key) is not { } theirs)
        {
            throw failure(ErrorCode.UnsupportedVersion, $"The broker does not support {key}.", null);
        }

        short version = Math.Min(max, theirs.Highest);
        return version >= theirs.Lowest && version >= ours.LowestVersion
            ? version
            : throw failure(
                ErrorCode.UnsupportedVersion,
                $"The broker supports {key} in versions {theirs.Lowest} to {theirs.Highest}, but this client needs one from {ours.LowestVersion} to {max}.",
                null);
    }
}
