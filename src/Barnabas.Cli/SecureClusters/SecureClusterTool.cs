using System.CommandLine;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary>A <c>barnabas cluster</c> command that writes files for a secure cluster. Created for one run.</summary>
internal abstract class SecureClusterTool(ClusterTool cluster) : Tool
{
    protected const string UnderSystemd = "To run a node under systemd, see docs/operate/install.md#a-node-from-cluster-init";

    internal override IEnumerable<Argument> Arguments => [Root];

    private Argument<string?> Root { get; } = new("directory")
    {
        Description = "Where the cluster's authority and the folders of new nodes are.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static IEnumerable<Tool> All(ClusterTool cluster) =>
        [new InitClusterTool(cluster), new AddNodeTool(cluster), new RenewCertificatesTool(cluster), new SetIdTool(cluster)];

    internal sealed override Task<int> RunAsync(Invocation run)
    {
        run.Refuse($"cluster {Name}, which only writes files", [.. cluster.Options]);
        string? root = run.Parsed.GetValue(Root);
        if (string.IsNullOrWhiteSpace(root) || root.StartsWith('-'))
        {
            throw new UsageException($"Name a directory, as in: barnabas cluster {Name} {Examples[0]}");
        }

        Write(run, new ClusterDirectory(root));
        return Task.FromResult(0);
    }

    protected abstract void Write(Invocation run, ClusterDirectory directory);

    protected static string StartOf(int node) =>
        $"barnabas server start {Path.Combine(ClusterDirectory.NameOf(node), ClusterDirectory.SettingsName)}";

    /// <summary>Lists what was written for each node, and then what to do with it.</summary>
    protected static void Show(Invocation run, ClusterPlan plan, IEnumerable<int> nodes, Func<int, string> pathOf, params string[] advice)
    {
        string expiry = FormattableString.Invariant($"{Authority.ExpiryOfNodes(run.Context.Time.GetUtcNow()):yyyy-MM-dd}");
        var listing = new Listing("Nodes", "Node", "Address", "Path", "Expires");
        foreach (int node in nodes)
        {
            listing.Add(node, $"{plan.HostOf(node)}", pathOf(node), expiry);
        }

        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(listing, static _ => { });
            return;
        }

        run.Results.Tell(
        [
            .. nodes.Select(node => $"Wrote {pathOf(node)} for {plan.HostOf(node)}"),
            "",
            .. advice,
            $"Renew the certificates before {expiry}, with 'barnabas cluster renew'.",
        ]);
    }
}
