using System.Net;
using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Plans;
using Barnabas.WebConsole.Access;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Groups;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Subjects;
using Barnabas.WebConsole.Topics;

namespace Barnabas.WebConsole.Serving;

/// <summary>The routes of the JSON API, and the state that their calls share. Thread-safe.</summary>
internal sealed class ApiRoutes(TimeProvider time, bool isThrottled) : IAsyncDisposable
{
    private const string PlanSuffix = "/plan";

    private readonly ReadBudget _budget = new(time, isThrottled);
    private readonly RedriveApi _redrives = new();
    private readonly BalanceApi _balancer = new();

    /// <summary>For <c>POST /records/tail</c>, which keeps its position from one event to the next.</summary>
    public LiveTail BeginTail() => new(_budget);

    /// <summary>Whether a read-only console serves the route. One that is not named here counts as a change.</summary>
    public static bool OnlyReads(string route) => route.StartsWith("GET ", StringComparison.Ordinal)
        || route.EndsWith("/preview", StringComparison.Ordinal)
        || route.EndsWith(PlanSuffix, StringComparison.Ordinal)
        || route is "POST /records/search" or "POST /records/latest" or "POST /records/tail" or "POST /subject/check";

    public async Task<object> AnswerAsync(string route, ApiCall call)
    {
        string? needed = NeededRights.Of(route.EndsWith(PlanSuffix, StringComparison.Ordinal) ? route[..^PlanSuffix.Length] : route);
        try
        {
            return await RunAsync(route, call);
        }
        catch (KafkaException denial) when (needed is not null && NeededRights.IsDenial(denial))
        {
            throw new Refusal($"{denial.Message.TrimEnd('.')}. This needs {needed}.", HttpStatusCode.Forbidden);
        }
        catch (OperationException denial) when (needed is not null && denial.Message.Contains("AUTHORIZATION_FAILED", StringComparison.Ordinal))
        {
            throw new Refusal($"{denial.Message} This needs {needed}.");
        }
    }

    public ValueTask DisposeAsync() => _balancer.Jobs.DisposeAsync();

    private async Task<object> RunAsync(string route, ApiCall call)
    {
        if (route.EndsWith(PlanSuffix, StringComparison.Ordinal) && PlannerOf(route[..^PlanSuffix.Length], call) is { } planner)
        {
            return await planner();
        }

        if (OnlyReads(route) || route == "DELETE /action")
        {
            return await DispatchAsync(route, call);
        }

        // A removal checks its plan after it has saved the restore point.
        bool isRemoval = route is "DELETE /topic" or "DELETE /topic/records";
        bool commitsItself = isRemoval || route is "POST /records" or "POST /redrive";
        return await ActionApi.RunAsync(call, isRemoval ? null : PlannerOf(route, call), commitsItself, () => DispatchAsync(route, call));
    }

    /// <summary>Null for a change that has no plan.</summary>
    private Func<Task<Plan>>? PlannerOf(string route, ApiCall call) => route switch
    {
        "DELETE /topic" => () => RemovalApi.PlanAsync(call, keepsTopic: false, time),
        "DELETE /topic/records" => () => RemovalApi.PlanAsync(call, keepsTopic: true, time),
        "PUT /topic/config" => () => ConfigApi.PlanTopicAsync(call, time),
        "PUT /broker/config" => () => ConfigApi.PlanBrokerAsync(call, time),
        "DELETE /group" => () => Task.FromResult(GroupRemoval.PlanOf(call["group"])),
        "PUT /group/offsets" => () => OffsetReset.PlanAsync(call, isQueue: false),
        "PUT /queue/offsets" => () => OffsetReset.PlanAsync(call, isQueue: true),
        "POST /acls" => () => AclPlan.OfAsync(call, removes: false),
        "DELETE /acls" => () => AclPlan.OfAsync(call, removes: true),
        "PUT /users" => () => UserPlan.OfAsync(call),
        "POST /cluster/drain" => () => BalanceApi.PlanDrainAsync(call),
        _ => null,
    };

    private Task<object> DispatchAsync(string route, ApiCall call) => route switch
    {
        "GET /action" => ActionApi.DescribeAsync(call, stops: false),
        "DELETE /action" => ActionApi.DescribeAsync(call, stops: true),
        "GET /topics" => TopicApi.ListAsync(call, time),
        "GET /topics/compacted" => TopicApi.ListCompactedAsync(call),
        "GET /topic" => TopicApi.DescribeAsync(call, time),
        "GET /topic/rules" => TopicApi.RulesAsync(call),
        "POST /topic" => ChangeAsync(call, TopicApi.CreateAsync),
        "DELETE /topic" => DeleteAsync(call, RemovalApi.RunAsync(call, keepsTopic: false, time)),
        "DELETE /topic/records" => DeleteAsync(call, RemovalApi.RunAsync(call, keepsTopic: true, time)),
        "PUT /topic/partitions" => ChangeAsync(call, TopicApi.GrowAsync),
        "GET /topic/backup" => TopicBackup.DescribeAsync(call, time),
        "GET /topic/config" => ConfigApi.DescribeTopicAsync(call),
        "POST /topic/config/preview" => ConfigApi.PreviewTopicAsync(call, time),
        "PUT /topic/config" => ChangeAsync(call, ConfigApi.AlterTopicAsync),
        "POST /records/search" => RecordApi.SearchAsync(call, _budget),
        "POST /records/latest" => LatestApi.SearchAsync(call, _budget),
        "POST /records" => ProduceApi.ProduceAsync(call, time),
        "GET /records/schema" => ProduceApi.DescribeSchemaAsync(call),
        "GET /redrive" => RedriveApi.ProgressAsync(call),
        "POST /redrive/preview" => _redrives.PreviewAsync(call),
        "POST /redrive" => _redrives.RunAsync(call),
        "GET /groups" => GroupApi.ListAsync(call),
        "GET /group" => GroupApi.DescribeAsync(call, time),
        "DELETE /group" => ChangeAsync(call, GroupApi.DeleteAsync),
        "POST /group/preview" => OffsetReset.PreviewAsync(call, isQueue: false),
        "PUT /group/offsets" => ChangeAsync(call, OffsetReset.ApplyAsync),
        "DELETE /group/offsets" => ChangeAsync(call, GroupApi.DeleteOffsetsAsync),
        "GET /queues" => QueueApi.ListAsync(call),
        "POST /queue/preview" => OffsetReset.PreviewAsync(call, isQueue: true),
        "PUT /queue/offsets" => ChangeAsync(call, OffsetReset.ApplyToQueueAsync),
        "DELETE /queue/offsets" => ChangeAsync(call, QueueApi.DeleteOffsetsAsync),
        "GET /subjects" => SubjectApi.ListAsync(call),
        "GET /subjects/latest" => SubjectApi.ListLatestAsync(call),
        "PUT /subjects/level" => ChangeAsync(call, SubjectApi.SetLevelAsync),
        "PUT /subjects/mode" => ChangeAsync(call, SubjectApi.SetModeAsync),
        "GET /subject" => SubjectApi.DescribeAsync(call),
        "POST /subject" => SubjectApi.RegisterAsync(call),
        "DELETE /subject" => ChangeAsync(call, SubjectApi.DeleteAsync),
        "GET /subject/version" => SubjectApi.DescribeVersionAsync(call),
        "GET /subject/referrers" => SubjectApi.ListReferrersAsync(call),
        "POST /subject/check" => SubjectApi.CheckAsync(call),
        "GET /acls" => AccessApi.ListAclsAsync(call),
        "POST /acls" => ChangeAsync(call, AccessApi.AddAclAsync),
        "DELETE /acls" => ChangeAsync(call, AccessApi.RemoveAclAsync),
        "GET /rights" => AccessApi.DescribeRightsAsync(call),
        "GET /users" => AccessApi.ListUsersAsync(call),
        "PUT /users" => ChangeAsync(call, AccessApi.AlterUserAsync),
        "GET /usage" => UsageApi.ReadAsync(call, time),
        "GET /quotas" => AccessApi.ListQuotasAsync(call),
        "PUT /quotas" => ChangeAsync(call, AccessApi.AlterQuotaAsync),
        "GET /cluster" => ClusterApi.DescribeAsync(call, _balancer.Jobs),
        "GET /cluster/problems" => ClusterApi.CountProblemsAsync(call),
        "GET /cluster/balance" => BalanceApi.PlanAsync(call),
        "POST /cluster/balance" => ChangeAsync(call, BalanceApi.StartAsync),
        "DELETE /cluster/balance" => ChangeAsync(call, _balancer.CancelAsync),
        "GET /cluster/drain" => BalanceApi.ListDrainAsync(call),
        "POST /cluster/drain" => ChangeAsync(call, _balancer.DrainAsync),
        "POST /cluster/finish" => ChangeAsync(call, _balancer.FinishAsync),
        "DELETE /cluster/job" => ChangeAsync(call, _balancer.DismissAsync),
        "POST /cluster/moves" => ChangeAsync(call, BalanceApi.MoveAsync),
        "GET /broker/config" => ConfigApi.DescribeBrokerAsync(call),
        "POST /broker/config/preview" => ConfigApi.PreviewBrokerAsync(call, time),
        "PUT /broker/config" => ChangeAsync(call, ConfigApi.AlterBrokerAsync),
        "GET /why" => WhyApi.AskAsync(call, time),
        _ => throw new Refusal($"The API has no {route}.", HttpStatusCode.NotFound),
    };

    /// <summary>The deletion returns a sentence on how to undo it, or null without a backup.</summary>
    private static async Task<object> DeleteAsync(ApiCall call, Task<string?> deletion)
    {
        await ChangeAsync(call, _ => deletion);
        return new Fields { ["undo"] = await deletion };
    }

    private static async Task<object> ChangeAsync(ApiCall call, Func<ApiCall, Task> change)
    {
        await change(call);
        call.LogChange();
        call.Session.Surveys.Outdate();
        call.Session.Status.Outdate();
        return new Fields();
    }
}
