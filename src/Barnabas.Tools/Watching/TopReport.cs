using System.Globalization;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Watching;

/// <summary>Reports the activity in a cluster for scripts: as listings, and as text with columns of equal width. Stateless.</summary>
internal static class TopReport
{
    /// <param name="activity">The activity.</param>
    /// <param name="rows">The maximum number of rows in each of the topic, group and partition tables.</param>
    public static Listing ListingOf(ClusterActivity activity, int rows) => new Listing(
        "Cluster", "Cluster id", "In per second", "Out per second", "Topic count", "Partition count", "Under replicated", "Without leader", "Group count", "Notes",
        "Brokers", "Topics", "Groups", "Partitions").Add(
            activity.Last.ClusterId, Rate(activity.In), Rate(activity.Out), activity.Topics.Length, activity.Topics.Sum(static topic => topic.Partitions), activity.UnderReplicated,
            activity.WithoutLeader, activity.Groups.Length, activity.Last.Notes.ToArray(), Brokers(activity), Topics(activity, rows), Groups(activity, rows, withReason: true), Partitions(activity, rows));

    public static void Write(TextWriter writer, ClusterActivity activity, int rows)
    {
        writer.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"Cluster {activity.Last.ClusterId ?? "-"}: {activity.Brokers.Length} brokers, {activity.Topics.Length} topics, " +
            $"{activity.Topics.Sum(static topic => topic.Partitions)} partitions, " +
            $"{activity.UnderReplicated} under-replicated{ClusterActivity.Internal(activity.HiddenUnderReplicated)}, " +
            $"{activity.WithoutLeader} without leader{ClusterActivity.Internal(activity.HiddenWithoutLeader)}, " +
            $"{activity.Groups.Length} groups, {Text(Rate(activity.In))} records/s in, {Text(Rate(activity.Out))} records/s out"));

        // Scripts read the tables by position, so reasons are notes and not a column.
        var reasons = activity.Groups.Take(rows).Where(static group => group.Reason is not null)
            .Select(static group => $"Group {group.Name}: {group.Reason}");
        foreach (string note in activity.Last.Notes.Concat(reasons))
        {
            writer.WriteLine(note);
        }

        foreach (var listing in (Listing[])[Brokers(activity), Topics(activity, rows), Groups(activity, rows, withReason: false), Partitions(activity, rows)])
        {
            writer.WriteLine();
            Write(writer, listing);
        }
    }

    private static Listing Brokers(ClusterActivity activity)
    {
        var listing = new Listing("Brokers", "Broker", "Address", "Rack", "Controller", "Leaders", "Replicas", "Bytes", "Free bytes", "Connections");
        foreach (var broker in activity.Brokers)
        {
            listing.Add(
                broker.Node.Id, $"{broker.Node.Host}:{broker.Node.Port.ToString(CultureInfo.InvariantCulture)}", broker.Node.Rack, broker.IsController, broker.Leaders, broker.Replicas, broker.Bytes, broker.UsableBytes, broker.Connections);
        }

        return listing;
    }

    private static Listing Topics(ClusterActivity activity, int rows)
    {
        var listing = new Listing("Topics", "Topic", "Partitions", "In per second", "Out per second", "Bytes");
        foreach (var topic in activity.Topics.Take(rows))
        {
            listing.Add(topic.Name, topic.Partitions, Rate(topic.In), Rate(topic.Out), topic.Bytes);
        }

        return listing;
    }

    private static Listing Groups(ClusterActivity activity, int rows, bool withReason)
    {
        string[] columns = ["Group", "State", "Members", "Topics", "Lag", "Out per second"];
        var listing = new Listing("Groups", withReason ? [.. columns, "Reason"] : [.. columns]);
        foreach (var group in activity.Groups.Take(rows))
        {
            object?[] cells = [group.Name, group.State.ToString(), group.Members, group.Topics, group.Lag, Rate(group.Out)];
            listing.Add(withReason ? [.. cells, group.Reason] : cells);
        }

        return listing;
    }

    private static Listing Partitions(ClusterActivity activity, int rows)
    {
        var listing = new Listing("Partitions", "Partition", "Leader", "Log end offset", "Bytes");
        foreach (var partition in activity.Partitions.Take(rows))
        {
            listing.Add(partition.Partition.ToString(), partition.Leader, partition.End, partition.Bytes);
        }

        return listing;
    }

    private static object? Rate(double? perSecond) => perSecond is { } rate ? Math.Round(rate, 1) : null;

    /// <summary>
    /// Writes a header in capitals, and columns as wide as their widest cell with two spaces between them. The first column is left-aligned, numbers
    /// are right-aligned.
    /// </summary>
    private static void Write(TextWriter writer, Listing listing)
    {
        string[][] rows = [[.. listing.Columns.Select(static column => column.ToUpperInvariant().Replace(' ', '-'))], .. listing.Rows.Select(static row => row.Select(Text).ToArray())];
        int[] widths = [.. listing.Columns.Select((_, i) => rows.Max(row => row[i].Length))];
        bool[] isNumber = [.. listing.Columns.Select((_, i) => listing.Rows.All(row => row[i] is int or long or double or null) && i > 0)];
        foreach (string[] row in rows)
        {
            writer.WriteLine(string.Join("  ", row.Select((cell, i) => isNumber[i] ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i]))).TrimEnd());
        }
    }

    private static string Text(object? cell) => cell switch
    {
        null => "-",
        bool truth => truth ? "yes" : "no",
        double number => number.ToString("0.0", CultureInfo.InvariantCulture),
        _ => Convert.ToString(cell, CultureInfo.InvariantCulture) ?? "-",
    };
}
