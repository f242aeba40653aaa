using Barnabas.Metadata.Rules;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

internal static class RuleBench
{
    /// <summary>Runs <c>barnabas rules</c> with a change, and waits until the broker has it.</summary>
    public static async Task<string> ChangeRulesAsync(this KafkaCluster cluster, string arguments)
    {
        string before = cluster.RulesText();
        string said = await new OnCall(cluster.BootstrapServers).RunAsync($"rules {arguments}");
        await Until.ReachedAsync("the broker has the change", () => Task.FromResult(cluster.RulesText() != before));
        return said;
    }

    public static string RulesText(this KafkaCluster cluster) =>
        string.Join('\n', TopicRules.Of(cluster.Broker.Image).All.Select(static rule => $"{rule.Name}: {rule.Text}"));
}
