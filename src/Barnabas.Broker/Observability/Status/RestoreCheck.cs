using Barnabas.Broker.Checks;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Status;

/// <summary>Reports the topics that a restore holds. No node can tell whether its command is still running. Stateless.</summary>
internal static class RestoreCheck
{
    private static readonly Problem Unfinished = ProblemKind.RestoreUnfinished.Of(
        "A restore from the backup is running or was interrupted. Its topic refuses producers, and may be incomplete.",
        "If the restore is no longer running, finish it with `barnabas undo TOPIC --config server.properties`, or add `--cancel` "
        + "to cancel it.");

    public static void Run(Inspection inspection, MetadataImage image)
    {
        if (!inspection.Query.WithRestores)
        {
            return;
        }

        PartitionName[] held =
        [
            .. from settings in image.Configurations.Resources
               where settings.Key.Type == ConfigResourceType.Topic
               where MirrorSetting.IsOfRestore(settings.Value.GetValueOrDefault(MirrorSetting.Key))
               select new PartitionName(settings.Key.Name),
        ];
        if (held.Length > 0)
        {
            inspection.Report(Unfinished with { Partitions = held });
        }
    }
}
