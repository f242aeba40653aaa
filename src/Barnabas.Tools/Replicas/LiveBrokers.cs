using Barnabas.Client.Administration;

namespace Barnabas.Tools.Replicas;

/// <summary>Partitions are often moved because a broker is down, and a request to that broker would wait for its whole timeout. Stateless.</summary>
internal static class LiveBrokers
{
    public static async Task<int[]> ListAsync(AdminClient admin, CancellationToken cancellation) =>
        [.. (await admin.DescribeClusterAsync(null, cancellation).ConfigureAwait(false)).Nodes.Select(static node => node.Id)];
}
