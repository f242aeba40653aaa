namespace Barnabas.Protocol.Apis;

/// <summary>Determines the header version of requests and responses. Stateless.</summary>
internal static class HeaderVersions
{
    /// <summary>
    /// The version of the header before a request of <paramref name="version"/>. Unknown versions have one too, so that the header of a future
    /// ApiVersions request can be read.
    /// </summary>
    public static short OfRequest(ApiKey key, short version)
    {
        // The only request without a client id.
        if (key == ApiKey.ControlledShutdown && version == 0)
        {
            return 0;
        }

        return IsFlexible(key, version) ? (short)2 : (short)1;
    }

    /// <summary>The version of the header before a response of <paramref name="version"/>.</summary>
    public static short OfResponse(ApiKey key, short version)
    {
        // A client must be able to read this response before it knows what the broker supports (KIP-511).
        if (key == ApiKey.ApiVersions)
        {
            return 0;
        }

        return IsFlexible(key, version) ? (short)1 : (short)0;
    }

    private static bool IsFlexible(ApiKey key, short version) => ApiTable.Find(key) is { } api && version >= api.FirstFlexibleVersion;
}
