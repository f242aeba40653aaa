using System.Net;
using Barnabas.Client.Errors;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Errors;

namespace Barnabas.WebConsole.Serving;

/// <summary>Runs every change: checks its plan, reports its progress, and stops it on request. Stateless.</summary>
internal static class ActionApi
{
    /// <param name="call">The request.</param>
    /// <param name="plan">Computes the present plan; null if the change has none, or checks it by itself.</param>
    /// <param name="commitsItself">Whether the change says when it can no longer be stopped. Otherwise that is at its start.</param>
    /// <param name="change">Makes the change.</param>
    public static async Task<object> RunAsync(ApiCall call, Func<Task<Plan>>? plan, bool commitsItself, Func<Task<object>> change)
    {
        call.BeginAction();
        try
        {
            if (plan is not null && call.Shown is { } shown)
            {
                (await plan()).RequireWithin(shown);
            }

            if (!commitsItself)
            {
                call.Action.Commit();
            }

            return await change();
        }
        catch (OperationCanceledException) when (call.Action.IsStopped)
        {
            throw new Refusal("Cancelled. Nothing was changed.", HttpStatusCode.Gone);
        }
        catch (KafkaException lost) when (call.Action.IsCommitted && lost.Code is ErrorCode.RequestTimedOut or ErrorCode.NetworkException)
        {
            throw new Refusal($"{lost.Message.TrimEnd('.')}. The outcome is unknown: check it before you repeat this.", HttpStatusCode.ServiceUnavailable);
        }
        finally
        {
            // The session keeps the action, but must not keep what the count refers to.
            call.Action.Done = null;
        }
    }

    public static async Task<object> DescribeAsync(ApiCall call, bool stops)
    {
        var action = call.Session.Actions[call.Number("action") ?? throw new Refusal("The parameter action is missing.")];
        await (stops ? action.StopAsync() : Task.CompletedTask);
        return new Fields { ["isCommitted"] = action.IsCommitted, ["done"] = action.Done?.Invoke() };
    }
}
