using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Credentials;

/// <summary>DescribeUserScramCredentials (KIP-554): the mechanisms and iterations of the given users, or of all. Never shows salts or keys. Thread-safe.</summary>
internal sealed class DescribeUserScramCredentialsHandler(Func<MetadataImage> image) : ApiHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>
{
    private static readonly sbyte[] Mechanisms = [ScramHash.Of(SaslMechanisms.ScramSha256).Code, ScramHash.Of(SaslMechanisms.ScramSha512).Code];

    private protected override DescribeUserScramCredentialsResponse? Authorize(RequestContext context, DescribeUserScramCredentialsRequest request) =>
        context.May(Right.DescribeCluster) ? null : new()
        {
            ErrorCode = ErrorCode.ClusterAuthorizationFailed,
            ErrorMessage = null,
            Results = (request.Users ?? []).ConvertAll(static _ => Failed("", new(ErrorCode.ClusterAuthorizationFailed))),
        };

    protected override ValueTask<DescribeUserScramCredentialsResponse?> AnswerAsync(RequestContext context, DescribeUserScramCredentialsRequest request)
    {
        ScramImage scram = image().Scram;
        if (request.Users is { Count: > 0 } asked)
        {
            return new(Describe(scram, asked.Select(static user => user.Name)));
        }

        // There may be too many users to list them on the thread that serves the connections.
        return new(context.Offload<DescribeUserScramCredentialsResponse?>(
            () => Describe(scram, scram.Credentials.Keys.Select(static key => key.User).Distinct().Order(StringComparer.Ordinal))));
    }

    private static DescribeUserScramCredentialsResponse Describe(ScramImage scram, IEnumerable<string> users)
    {
        var response = new DescribeUserScramCredentialsResponse();
        foreach (var (user, times) in users.CountBy(static user => user))
        {
            List<DescribeUserScramCredentialsResponse.CredentialInfo> credentials = [];
            foreach (sbyte mechanism in Mechanisms)
            {
                if (scram.Credentials.TryGetValue((user, mechanism), out var credential))
                {
                    credentials.Add(new DescribeUserScramCredentialsResponse.CredentialInfo { Mechanism = mechanism, Iterations = credential.Iterations });
                }
            }

            response.Results.Add(
                times > 1 ? Failed(user, new(ErrorCode.DuplicateResource, $"The request names user {user} more than once."))
                : credentials is [] ? Failed(user, new(ErrorCode.ResourceNotFound, $"User {user} has no SCRAM credential."))
                : new() { User = user, CredentialInfos = credentials });
        }

        return response;
    }

    private static DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult Failed(string user, ApiError error) =>
        new() { User = user, ErrorCode = error.Code, ErrorMessage = error.Message };
}
