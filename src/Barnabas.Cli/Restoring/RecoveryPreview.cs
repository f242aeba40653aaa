using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Running;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>Says what the restore of a topic would write, before anything is asked. Stateless.</summary>
internal static class RecoveryPreview
{
    /// <param name="run">The command.</param>
    /// <param name="chain">What the backup has.</param>
    /// <param name="present">The cluster's topic, if its records will be saved and copied too, or if it is being filled.</param>
    /// <param name="isDryRun">Whether no result follows.</param>
    /// <returns>The ranges that it has shown.</returns>
    public static RestoredRanges Show(Invocation run, TopicChain chain, TopicState? present, bool isDryRun)
    {
        RestoredRanges ranges = present switch
        {
            null => chain.Ranges,
            { IsIncomplete: true } => chain.Ranges.From(present),
            _ => chain.RangesWith(present),
        };
        RestoreText.Preview(run, chain, ranges, isDryRun);
        TopicCopy first = chain.First;
        bool isNewcomer = present is { IsIncomplete: false } && present.Topic.Id != first.Topic.Id;
        if (!isNewcomer && chain.Parts.Count == 1)
        {
            return ranges;
        }

        string name = first.Topic.Name;
        var old = new RestoredRanges(first.Partitions, []);
        var shifts = first.Partitions.Where(one => ranges.EndOf(one.Partition) > old.EndOf(one.Partition))
            .Select(one => $"offset {old.EndOf(one.Partition)} of partition {one.Partition}");
        string places = shifts.ToList() is [_, ..] some ? $" from {string.Join(", ", some)}" : "";
        run.Results.Tell($"{name} was created again. Its new records stay in their partitions, and follow the old ones{places}. "
            + "The settings are those of the deleted topic.");
        SavedTopic later = isNewcomer ? present!.Topic : chain.Parts[^1].Topic;
        if (DroppedSettings(later, first.Topic) is [_, ..] dropped)
        {
            run.Results.Tell($"These settings of the new topic are dropped: {string.Join(", ", dropped)}.");
        }

        int count = later.Partitions.Count;
        if (count != first.Partitions.Count)
        {
            run.Results.Tell($"The deleted topic had {Count(first.Partitions.Count, "partition")}, and the new one {count}. "
                + $"The result has {ranges.Partitions.Count}, and a key may have records in two of them.");
        }

        return ranges;
    }

    public static void EndDryRun(Invocation run, TopicGroups groups)
    {
        GroupRestore.Preview(run, groups);
        run.Results.Tell("This was a dry run, so nothing has changed.");
    }

    private static string[] DroppedSettings(SavedTopic later, SavedTopic deleted) =>
    [
        .. from setting in later.Settings
           where setting.Key != MirrorSetting.Key && deleted.Settings.GetValueOrDefault(setting.Key) != setting.Value
           orderby setting.Key
           select $"{setting.Key}={setting.Value}",
    ];
}
