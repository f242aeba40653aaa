using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Declaring;

/// <summary>What a change of a topic can cost. <c>Cost</c> continues a sentence that begins with the topic.</summary>
internal sealed record TopicLoss(Subject Topic, string Cost);

/// <summary>Finds the changes of a plan that can cost records. Used once.</summary>
internal sealed class PlanLosses(Invocation run, AdminClient admin, ClusterState state, ClusterPlan plan)
{
    /// <param name="refused">The topics to skip, because their changes are mistakes.</param>
    public async Task<List<TopicLoss>> FindAsync(HashSet<string> refused)
    {
        List<TopicLoss> losses = [];
        var outlook = new TopicOutlook(admin, state, plan, run.Cancellation);
        var preview = new RetentionPreview(admin, run.Context.Time, run.Cancellation);
        foreach (var (name, changes) in plan.TopicSettings.Where(topic => !refused.Contains(topic.Key) && Keeping.Keys.Any(topic.Value.ContainsKey)))
        {
            TopicShape before = state.Topics[name];
            TopicShape after = await outlook.ShapeAfterAsync(name).ConfigureAwait(false);
            Stake stake = await preview.OfAsync(new SettingsChange(ConfigResource.Topic(name), changes)).ConfigureAwait(false);
            if (stake.KeepsLess)
            {
                string records = stake.Records is { } count ? $"about {Wording.Count(count, "record")}" : "an unknown number of records";
                losses.Add(new TopicLoss(Subject.Topic(name), $"keeps less, which can delete {records} now"));
            }
            else if ((before.ValueOf(Retention.Policy) == after.ValueOf(Retention.Policy) ? Keeping.LossOf(before, after) : Retention.Policy) is { } key)
            {
                losses.Add(new TopicLoss(Subject.Topic(name), $"gets another {key}, which decides about its records"));
            }
        }

        string[] names = [.. plan.GrownTopics.Select(static topic => topic.Name), .. plan.DeletedTopics];
        foreach (var (name, topic) in (await admin.DescribeTopicsAsync(names.Except(refused), null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess())
        {
            long? count = await KnownTopic.CountAsync(run, admin, topic).ConfigureAwait(false);
            string contents = count is { } known ? Wording.Count(known, "record") : "an unknown number of records";
            if (plan.DeletedTopics.Contains(name))
            {
                losses.Add(new TopicLoss(Subject.Topic(name), $"is deleted with {contents}"));
            }
            else if (count != 0)
            {
                losses.Add(new TopicLoss(Subject.Topic(name), $"sends keys to other partitions than their older records, for good; it has {contents}"));
            }
        }

        return losses;
    }
}
