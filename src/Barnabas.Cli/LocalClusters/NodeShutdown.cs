using Barnabas.Cli.Processes;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary>Stops nodes and waits until they have exited. Stateless.</summary>
internal static class NodeShutdown
{
    /// <summary>Sends the signal to those of the nodes that are running, and returns them.</summary>
    /// <exception cref="ToolException">A node keeps running.</exception>
    public static async Task<IReadOnlyList<LocalNode>> AwaitAsync(IEnumerable<LocalNode> nodes, string signal, TimeProvider time, CancellationToken cancellation)
    {
        OrderedDictionary<ServerProcess, LocalNode> signalled = [];
        foreach (var node in nodes)
        {
            if (node.Process.Running is { } server)
            {
                StopSignal.Send(server, signal);
                signalled.Add(server, node);
            }
        }

        return await StopSignal.WaitForExitAsync([.. signalled.Keys], time, cancellation).ConfigureAwait(false) is { } left
            ? throw new ToolException($"Node {signalled[left].Id} still runs after {StopSignal.ExitTimeout.TotalSeconds} s. Its log is {signalled[left].Log}")
            : [.. signalled.Values];
    }

    public static Listing Listing(string title, IEnumerable<LocalNode> nodes)
    {
        var listing = new Listing(title, "Node");
        foreach (var node in nodes)
        {
            listing.Add(node.Id);
        }

        return listing;
    }
}
