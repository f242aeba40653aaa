namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>Finds cycles in a directed graph by Kosaraju's algorithm, without recursion, because a history's paths are long.</summary>
internal static class Cycles
{
    /// <summary>Returns a number for each node. Two nodes have the same number if each can reach the other.</summary>
    public static int[] Components(int nodes, IReadOnlyList<(int From, int To)> edges)
    {
        var predecessors = edges.ToLookup(static edge => edge.To, static edge => edge.From);
        int[] components = [.. Enumerable.Repeat(-1, nodes)];
        Stack<int> open = new();
        foreach (int root in LastFinishedFirst(nodes, edges))
        {
            open.Push(root);
            while (open.TryPop(out int node))
            {
                if (components[node] < 0)
                {
                    components[node] = root;
                    foreach (int predecessor in predecessors[node])
                    {
                        open.Push(predecessor);
                    }
                }
            }
        }

        return components;
    }

    private static Stack<int> LastFinishedFirst(int nodes, IReadOnlyList<(int From, int To)> edges)
    {
        var successors = edges.ToLookup(static edge => edge.From, static edge => edge.To);
        HashSet<int> visited = [];
        Stack<int> finished = new();
        Stack<(int Node, bool IsFinished)> open = new(Enumerable.Range(0, nodes).Select(static node => (node, false)));
        while (open.TryPop(out var next))
        {
            if (next.IsFinished)
            {
                finished.Push(next.Node);
            }
            else if (visited.Add(next.Node))
            {
                open.Push((next.Node, true));
                foreach (int successor in successors[next.Node])
                {
                    open.Push((successor, false));
                }
            }
        }

        return finished;
    }
}
