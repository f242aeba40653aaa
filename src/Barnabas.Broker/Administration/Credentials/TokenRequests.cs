using Barnabas.Broker.Requests;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Credentials;

/// <summary>What the requests about delegation tokens have in common. Stateless.</summary>
internal static class TokenRequests
{
    public const long NoTimestamp = -1;

    /// <summary>The first version of CreateDelegationToken and DescribeDelegationToken in which owner and requester may differ.</summary>
    public const short FirstVersionWithRequester = 3;

    /// <summary>
    /// Whether the client has authenticated, and not with a token, which could otherwise be renewed forever. The listener of a forwarded request was checked by
    /// its broker.
    /// </summary>
    public static bool AreAllowed(RequestContext context) => !context.Connection.Principal.IsByToken && (context.IsForwarded || context.Connection.Protocol switch
    {
        SecurityProtocol.Plaintext => false,
        SecurityProtocol.Ssl => context.Connection.Principal != KafkaPrincipal.Anonymous,
        _ => true,
    });
}
