using Barnabas.Differential.Tests.Nodes;

namespace Barnabas.Differential.Tests.Access;

/// <summary>A <see cref="SecuredNode"/> that the first test starts, and that the others use one after the other.</summary>
public class SecuredFixture : IAsyncDisposable
{
    private SecuredNode? _secured;
    private Task? _start;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_secured is not null)
        {
            await _secured.DisposeAsync();
            await _secured.Node.DisposeAsync();
        }
    }

    internal async Task<SecuredNode> StartAsync()
    {
        _secured ??= new(CreateNode());
        await (_start ??= _secured.StartAsync());
        return _secured;
    }

    private protected virtual Node CreateNode() => new EmbeddedNode();
}
