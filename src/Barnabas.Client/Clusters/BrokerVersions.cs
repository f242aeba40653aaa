using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Clusters;

/// <summary>The API versions that a broker supports, and the choice of one that this client supports too. Immutable.</summary>
internal sealed class BrokerVersions
{
    private readonly SupportedVersions _versions;

    public BrokerVersions(ApiVersionsResponse response)
        : this(new SupportedVersions(response))
    {
    }

    internal BrokerVersions(SupportedVersions versions) => _versions = versions;

    /// <summary>The finalized features and their levels, for example <c>group.version</c>.</summary>
    public Dictionary<string, short> Features => _versions.Features;

    /// <summary>Returns the range of versions that the broker supports for an API; null if it does not support the API.</summary>
    public (short Lowest, short Highest)? Find(ApiKey key) => _versions.Find(key);

    /// <summary>Returns the highest version that the broker and this client share.</summary>
    /// <param name="key">The API of the request.</param>
    /// <param name="highest">The highest version that the caller can handle.</param>
    /// <exception cref="KafkaException"><see cref="ErrorCode.UnsupportedVersion"/>: they share none.</exception>
    public short Choose(ApiKey key, short highest = short.MaxValue) => _versions.Choose(key, highest, BrokerLinks.Failure);
}
