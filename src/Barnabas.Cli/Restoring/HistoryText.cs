using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Cli.Restoring.Backups.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore --list</c>. Stateless.</summary>
internal static class HistoryText
{
    public static async Task ShowAsync(Invocation run, PointHistory history)
    {
        var points = new Listing("Restore points", "Time", "Point", "State");
        foreach (KeptPoint point in history.Whole)
        {
            points.Add(At(point.TimeMs), point.Round, StateOf(point));
        }

        var topics = new Listing("Deleted and excluded topics", "Topic", "State", "Last Saved", "Point");
        foreach (var (topic, point) in await history.ReadEndedTopicsAsync(run.Context.Error.WriteLine).ConfigureAwait(false))
        {
            topics.Add(topic.Name, StateOf(topic.Id, point, history.List.Latest), At(point.TimeMs), point.Round);
        }

        if (run.Results.Form == OutputForm.Json)
        {
            var all = new Listing("Backup", "History Ms", "Points", "Deleted Topics");
            run.Results.Show(all.Add(history.List.HistoryMs, points, topics), isWide: true);
            return;
        }

        run.Results.Show(points, isWide: true);
        if (topics.Rows.Count > 0)
        {
            run.Results.Tell("");
            run.Results.Show(topics, isWide: true);
        }

        run.Results.Tell("", "Choose a restore point with --at TIME, and a single topic with --topic.");
        if (history.List.HistoryMs == 0)
        {
            run.Results.Tell($"The backup keeps no history. To keep one, set {TieredStorageConfigs.RemoteStorageBackupHistoryMs.Name}.");
        }
    }

    private static string StateOf(Guid topicId, KeptPoint last, RestorePoint latest)
    {
        if (last.Round >= latest.Round || latest.Cluster.Topics.All(topic => topic.Id != topicId))
        {
            return "deleted";
        }

        return latest.Excluded.Contains(topicId) ? "excluded" : "saved again";
    }

    private static string StateOf(KeptPoint point)
    {
        string grade = point.Grade switch
        {
            PointGrade.Consistent => "consistent",
            PointGrade.ConsistentExceptOffline => "consistent, except for offline partitions",
            _ => "may have partial transactions; needs --point",
        };
        return point.PrecedesLoss ? $"{grade}; has records that the cluster lost afterwards" : grade;
    }
}
