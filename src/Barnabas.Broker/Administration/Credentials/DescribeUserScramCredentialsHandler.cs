using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Credentials;

/// <summary>DescribeUserScramCredentials (KIP-554): the mechanisms and iterations of the given users, or of all. Never shows salts or keys. Thread-safe.</summary>
internal sealed class DescribeUserScramCredentialsHandler(Func<MetadataImage> image) : ApiHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>
{
    private protected override DescribeUserScramCredentialsResponse? Authorize(RequestContext context, DescribeUserScramCredentialsRequest request) =>
        context.May(Right.DescribeCluster) ? null : new()
        {
            ErrorCode = ErrorCode.ClusterAuthorizationFailed,
            ErrorMessage = null,
            Results = (request.Users ?? []).ConvertAll(static _ => Failed("", new(ErrorCode.ClusterAuthorizationFailed))),
        };

    protected override ValueTask<DescribeUserScramCredentialsResponse?> AnswerAsync(RequestContext context, DescribeUserScramCredentialsRequest request)
    {
        var credentials = image().Scram.Credentials.Values.OrderBy(static credential => credential.Mechanism).ToLookup(
            static credential => credential.Name,
            static credential => new DescribeUserScramCredentialsResponse.CredentialInfo { Mechanism = credential.Mechanism, Iterations = credential.Iterations });
        var users = request.Users is { Count: > 0 } asked ? asked.Select(static user => user.Name) : credentials.Select(static user => user.Key).Order(StringComparer.Ordinal);
        var response = new DescribeUserScramCredentialsResponse();
        foreach (var (user, times) in users.CountBy(static user => user))
        {
            response.Results.Add(
                times > 1 ? Failed(user, new(ErrorCode.DuplicateResource, $"The request names user {user} more than once."))
                : !credentials.Contains(user) ? Failed(user, new(ErrorCode.ResourceNotFound, $"User {user} has no SCRAM credential."))
                : new() { User = user, CredentialInfos = [.. credentials[user]] });
        }

        return new(response);
    }

    private static DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult Failed(string user, ApiError error) =>
        new() { User = user, ErrorCode = error.Code, ErrorMessage = error.Message };
}
