using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Status;

/// <summary>The problems of disks that a node finds itself, and that a client finds for Apache Kafka's brokers. Pure.</summary>
internal static class DiskProblems
{
    public const string MakeRoom = "Enlarge the disk, or keep fewer records with `barnabas topics set TOPIC retention=DURATION`.";

    private const double LowShare = 0.15;
    private const long LowBytes = 1L << 30;
    private const double LargeShare = 0.1;
    private const double NotableShare = 0.01;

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
            Details = [$"{Wording.Size(free)} of {Wording.Size(total)} are free."],
        };
    }

    /// <summary>Returns null unless the strays take a tenth of the disk, or a notable share that exceeds the free space.</summary>
    public static Problem? LargeStrays(int node, string path, long total, long free, IReadOnlyCollection<(string Path, long Bytes, bool Expires)> strays)
    {
        long bytes = strays.Sum(static stray => stray.Bytes);
        if (total <= 0 || bytes < Math.Clamp(free, total * NotableShare, total * LargeShare))
        {
            return null;
        }

        Problem problem = ProblemKind.StraysLarge.Of(
            $"Stray directories take {Wording.Size(bytes)} of the {Wording.Size(total)} of {path} on node {node}.",
            "Delete those that expire, and those of topics that you have deleted or moved. Any other may be the only copy of its "
            + "records: see docs/operate/salvage.md. The node needs no restart.");
        var details = from stray in strays
                      orderby stray.Bytes descending, stray.Path
                      select $"{stray.Path} has {Wording.Size(stray.Bytes)}, and {(stray.Expires ? "expires" : "stays until you delete it")}.";
        return problem with { Nodes = [node], Details = [.. details.Take(Problem.MaxDetails)] };
    }
}
