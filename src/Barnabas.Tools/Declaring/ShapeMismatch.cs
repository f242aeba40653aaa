using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Declaring;

/// <summary>A topic with more partitions or other replicas than its file says, which no run can change.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Detail">For the plan's line.</param>
/// <param name="Reason">For the refusal.</param>
/// <param name="IsByHand">Whether the file has said the same in an earlier run, so that the cluster has changed.</param>
internal sealed record ShapeMismatch(Subject Topic, string Detail, string Reason, bool IsByHand)
{
    public static IEnumerable<ShapeMismatch> In(FilePlan planned)
    {
        foreach (NewTopic topic in planned.Files.Declaration.Topics.Values)
        {
            if (!planned.State.Topics.TryGetValue(topic.Name, out TopicShape? present))
            {
                continue;
            }

            if (topic.Partitions < present.Partitions)
            {
                yield return Of(
                    topic,
                    $"partitions: {present.Partitions}, declared: {topic.Partitions}",
                    $"It has {present.Partitions} partitions, and partitions cannot be removed. Write 'partitions: {present.Partitions}'.");
            }

            if (topic.ReplicationFactor is { } replicas && replicas != present.Replicas && !planned.State.MayEndWith(topic.Name, replicas))
            {
                yield return Of(
                    topic,
                    $"replicas: {present.Replicas}, declared: {replicas}",
                    $"It has {Wording.Count(present.Replicas, "replica")}. Another number moves data, so first run: "
                        + $"barnabas topics --alter --topic {topic.Name} --replication-factor {replicas}");
            }
        }

        ShapeMismatch Of(NewTopic topic, string detail, string reason)
        {
            var subject = Subject.Topic(topic.Name);
            return new ShapeMismatch(subject, detail, reason, planned.Owners.Recorded.Contains(Claims.On(subject, Subject.ShapeKeyOf(topic))));
        }
    }
}
