using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;

namespace Barnabas.Differential.Tests.Access;

/// <summary>The APIs that administer security, sent by the super user of a <see cref="SecuredNode"/>.</summary>
public sealed class SecuredSuite : ScenarioSuite
{
    private SecuredNode? _secured;

    internal static Scenario[] All { get; } = [.. AclScenarios.All, .. QuotaScenarios.All, .. ScramScenarios.All, .. TokenScenarios.All];

    private protected override Scenario[] Scenarios => All;

    public override async ValueTask DisposeAsync()
    {
        if (_secured is not null)
        {
            await _secured.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    private protected override async Task<Peer> StartPeerAsync()
    {
        _secured = new(Node, Requests);
        await _secured.StartAsync();
        return new(_secured.PortOf(Account.Super), Account.Super, Requests);
    }
}
