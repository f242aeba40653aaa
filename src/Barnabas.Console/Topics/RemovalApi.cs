using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Topics;

/// <summary>The API calls that delete a topic or its records. Stateless.</summary>
internal static class RemovalApi
{
    public static async Task<Plan> PlanAsync(ApiCall call, bool keepsTopic, TimeProvider time)
    {
        var topic = (await call.SurveyAsync()).Find(call["topic"]);
        Plan plan = await (await RemovalOfAsync(call, keepsTopic, time, isPlanned: true)).PlanAsync(isGrowing: topic?.Rate > 0);
        return topic?.Groups switch
        {
            0 => plan,
            null => plan with { Notes = ["Which groups read this topic is unknown at the moment.", .. plan.Notes] },
            int groups => plan with { Notes = [$"The topic is read by {Wording.Count(groups, "group")}.", .. plan.Notes] },
        };
    }

    /// <summary>Returns a sentence on how to undo the deletion, or null without a backup.</summary>
    public static async Task<string?> RunAsync(ApiCall call, bool keepsTopic, TimeProvider time)
    {
        LastPoint? point = await (await RemovalOfAsync(call, keepsTopic, time, isPlanned: call.Shown is not null)).RunAsync(call.Shown);
        string flags = $" --bootstrap-server {call.Session.Options.BootstrapServers}";
        return keepsTopic ? point?.AdviceAfterEmptying(flags) : point?.AdviceAfterDeletion(flags);
    }

    private static async Task<TopicRemoval> RemovalOfAsync(ApiCall call, bool keepsTopic, TimeProvider time, bool isPlanned)
    {
        bool mayHaveBackup = !isPlanned || await call.StatusAsync() is { HasBackup: true } or { HasAllReports: false };
        return new(call.Admin, call["topic"], keepsTopic, time, call.Aborted)
        {
            Rules = call.Node is { } node ? TopicRules.Of(node.Image) : null,
            CreatesTopicsOnDemand = call.Node?.Monitor.Configuration.Get(ServerConfigs.AutoCreateTopicsEnable),
            MayHaveBackup = mayHaveBackup,
            BeforeChange = call.Action.Commit,
        };
    }
}
