using System.CommandLine;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary><c>barnabas cluster renew</c>.</summary>
internal sealed class RenewCertificatesTool(ClusterTool cluster) : SecureClusterTool(cluster)
{
    internal override string Name => "renew";

    internal override string Summary => "Writes a new key and certificate for each node of a cluster from init.";

    internal override string[] Examples => ["prod"];

    internal override IEnumerable<Option> Options => [];

    protected override void Write(Invocation run, ClusterDirectory directory)
    {
        var (plan, authority) = directory.Read();
        DateTimeOffset now = run.Context.Time.GetUtcNow();
        string renewed = Path.Combine(directory.Root, FormattableString.Invariant($"renewed-{now:yyyy-MM-dd}"));
        NewFiles.AllOrNone(files =>
        {
            files.AddFolder(renewed);
            foreach (int node in plan.Nodes)
            {
                files.Add(renewed, FileOf(node), authority.Issue(plan.HostOf(node), now));
            }
        });
        string[] advice =
        [
            $"Replace {ClusterPlan.KeyStore} in each node's folder with that node's new file. No restart is needed.",
            "Only its owner can read the file, so give it to the account that runs the node.",
        ];
        Show(run, plan, plan.Nodes, node => Path.Combine(renewed, FileOf(node)), advice);
    }

    private static string FileOf(int node) => $"{ClusterDirectory.NameOf(node)}.pem";
}
