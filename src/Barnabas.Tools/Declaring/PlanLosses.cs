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
        foreach (var (name, changes) in plan.TopicSettings.Where(topic => !refused.Contains(topic.Key)))
        {
            if (await CostOfAsync(name, changes).ConfigureAwait(false) is { } cost)
            {
                losses.Add(new TopicLoss(Subject.Topic(name), cost));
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

    /// <summary>The clause of the settings' plan. A file needs consent for any other cleanup policy, even one that keeps more.</summary>
    private async Task<string?> CostOfAsync(string topic, Dictionary<string, string?> changes)
    {
        var update = new SettingsUpdate(admin, new SettingsChange(ConfigResource.Topic(topic), changes), run.Context.Time, run.Cancellation);
        string? clause = (await update.PlanAsync().ConfigureAwait(false)).Clause;
        if (clause is not null || !changes.ContainsKey(Retention.Policy))
        {
            return clause;
        }

        TopicShape after = await new TopicOutlook(admin, state, plan, run.Cancellation).ShapeAfterAsync(topic).ConfigureAwait(false);
        bool isSame = after.ValueOf(Retention.Policy) == state.Topics[topic].ValueOf(Retention.Policy);
        return isSame ? null : $"gets another {Retention.Policy}, which decides about its records";
    }
}
