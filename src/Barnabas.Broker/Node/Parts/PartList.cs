using Barnabas.Broker.Background;

namespace Barnabas.Broker.Parts;

/// <summary>The parts of a node in their order. Start, stop and kill all walk this one list. Used by the node's owner only.</summary>
internal sealed class PartList(NodeContext node) : IAsyncDisposable
{
    private readonly List<NodePart> _parts = [];

    public IReadOnlyList<NodePart> Parts => _parts;

    public TPart Add<TPart>(TPart part)
        where TPart : NodePart
    {
        _parts.Add(part);
        return part;
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (NodePart part in _parts)
        {
            await part.StartAsync(cancellation).ConfigureAwait(false);
        }

        _parts.ForEach(part => part.DeclareMetrics(node.Instruments));
        node.IsRunning = true;
    }

    public Task StopAsync() => EndAsync(isClean: true);

    public async Task KillAsync()
    {
        for (int i = _parts.Count - 1; i >= 0; i--)
        {
            await _parts[i].KillAsync().ConfigureAwait(false);
        }

        await EndAsync(isClean: false).ConfigureAwait(false);
    }

    /// <summary>Releases the parts after a failed start.</summary>
    public ValueTask DisposeAsync() => new(EndAsync(isClean: false));

    private static async Task DisposeAsync(NodePart part)
    {
        if (part is not BackgroundPart { Tasks: var tasks })
        {
            await part.DisposeAsync().ConfigureAwait(false);
            return;
        }

        await tasks.CancelAsync().ConfigureAwait(false);
        await part.DisposeAsync().ConfigureAwait(false);
        await tasks.DisposeAsync().ConfigureAwait(false);
    }

    private async Task EndAsync(bool isClean)
    {
        node.IsRunning = false;
        node.Instruments.Meter.Dispose();
        foreach (NodeTasks orphaned in node.AllTasks.Except(_parts.OfType<BackgroundPart>().Select(static part => part.Tasks)))
        {
            await orphaned.CancelAsync().ConfigureAwait(false);
        }

        for (int i = _parts.Count - 1; i >= 0; i--)
        {
            if (isClean)
            {
                await _parts[i].StopAsync().ConfigureAwait(false);
            }

            await DisposeAsync(_parts[i]).ConfigureAwait(false);
        }

        // The listeners outlive the parts after them, so a request may have started work in a part that had ended.
        foreach (NodeTasks tasks in node.AllTasks)
        {
            await tasks.DisposeAsync().ConfigureAwait(false);
        }
    }
}
