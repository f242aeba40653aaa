using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Status;

/// <summary>The problems of disks that a node finds itself, and that a client finds for Apache Kafka's brokers. Pure.</summary>
internal static class DiskProblems
{
    public const string MakeRoom = "Enlarge the disk, or keep fewer records with `barnabas topics set TOPIC retention=DURATION`.";

    private const double LowShare = 0.15;
    private const long LowBytes = 1L << 30;

    public static Problem Failed(int node, string path) => ProblemKind.DiskFailed.Of(
        $"The log directory {path} of node {node} has failed.", $"Repair or replace the disk, and restart node {node}.") with
    {
        Nodes = [node],
    };

    /// <summary>Returns null if there is room. A large disk that other programs fill has room while the logs could double.</summary>
    public static Problem? NearlyFull(int node, string path, long total, long free, long logBytes)
    {
        if (free < 0 || free >= total * LowShare || free >= Math.Max(logBytes, LowBytes))
        {
            return null;
        }

        return ProblemKind.DiskNearlyFull.Of($"The disk of {path} on node {node} is nearly full.", MakeRoom) with
        {
            Nodes = [node],
            Details = [$"{BalanceText.Size(free)} of {BalanceText.Size(total)} are free."],
        };
    }
}
