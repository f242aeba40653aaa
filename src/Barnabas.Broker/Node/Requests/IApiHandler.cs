using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Handles the requests of one API. Thread-safe, because many connections send requests at the same time.</summary>
internal interface IApiHandler
{
    ApiKey Key { get; }

    /// <summary>The versions that ApiVersions lists for this key.</summary>
    short LowestVersion { get; }

    short HighestVersion { get; }

    /// <summary>
    /// Handles a request, or returns null if the client expects no response (Produce with acks=0). The body's bytes are valid until the returned task
    /// completes.
    /// </summary>
    ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body);
}
