using Barnabas.Client.Errors;
using Barnabas.Operations;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Running;

/// <summary>Adds the cluster, the user and the needed rights to a refusal, which brokers send without them. Stateless.</summary>
internal static class AccessFailure
{
    /// <summary>Null for other failures, and for Kafka's tools, whose output stays as it is.</summary>
    public static ToolException? Explain(Tool tool, Invocation run, Exception failure)
    {
        if (run.Connection is not { HasDefaults: true } connection)
        {
            return null;
        }

        string cluster = connection.NameOf(run.Parsed);
        string? explanation = (failure is OperationException ? failure.InnerException : failure) switch
        {
            KafkaException { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed } =>
                $"On {cluster}, {User()} needs {tool.RightsOf(run) ?? "more rights"}. See 'barnabas acls --help'.",
            KafkaAuthenticationException or KafkaTimeoutException => $"The cluster is {cluster}.",
            _ => null,
        };
        return explanation is null
            ? null
            : new ToolException([.. (failure as OperationException)?.Lines ?? [failure.Message], explanation], failure);

        string User() =>
            ClusterLogin.Find(connection.PropertiesOf(run.Parsed), "username") is { } name ? $"User:{name}" : "your principal";
    }
}
