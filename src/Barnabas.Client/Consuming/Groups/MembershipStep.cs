using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>A membership's next step: send a request to the coordinator, or wait.</summary>
internal abstract record MembershipStep
{
    private MembershipStep()
    {
    }

    /// <summary>Sends a request to the group's coordinator. Its response or failure must be reported before the next request is sent.</summary>
    internal sealed record Ask(ApiKey Key, Func<short, IRequest> Request) : MembershipStep;

    /// <summary>Nothing to do before this time, in milliseconds of the clock that drives the membership, unless something else happens.</summary>
    internal sealed record WaitUntil(long Ms) : MembershipStep;
}
