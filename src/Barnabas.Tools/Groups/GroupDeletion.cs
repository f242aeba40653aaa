using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Deletes groups. Stateless.</summary>
internal static class GroupDeletion
{
    public static async Task<int> RunAsync(GroupAdminTool flags, Invocation run, IAdminClient admin, Action<string>? onDeleted = null)
    {
        string[] groups = await flags.GroupsAsync(run, admin).ConfigureAwait(false);
        var outcomes = await flags.DeleteAsync(run, admin, groups).ConfigureAwait(false);
        string deleted = string.Join(", ", outcomes.Where(static pair => pair.Value.IsSuccess).Select(static pair => $"'{pair.Key}'"));
        var listing = new Listing("Deletion of groups", "Group", "Error");
        foreach (var (group, outcome) in outcomes)
        {
            listing.Add(group, outcome.Error?.Message);
            if (outcome.IsSuccess)
            {
                onDeleted?.Invoke(group);
            }
        }

        run.Results.Show(listing, writer =>
        {
            if (outcomes.AllSucceeded)
            {
                writer.WriteLine($"Deletion of requested {flags.Kind} groups ({deleted}) was successful.");
                return;
            }

            writer.WriteLines("", $"Error: Deletion of some {flags.Kind} groups failed:");
            foreach (var (group, error) in outcomes.Failures)
            {
                writer.WriteLine($"* Group '{group}' could not be deleted due to: {error.Message}");
            }

            if (deleted.Length > 0)
            {
                writer.WriteLines("", $"These {flags.Kind} groups were deleted successfully: {deleted}");
            }
        });
        return outcomes.Failures.All(static failed => IsUnknownGroup(failed.Value)) ? 0 : ToolRunner.Failure;
    }

    /// <summary>Scripts that clean up rely on Kafka's exit code for a group that does not exist, which is 0.</summary>
    public static bool IsUnknownGroup(KafkaException error) => error.Code == ErrorCode.GroupIdNotFound;
}
