using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Credentials;

/// <summary>DescribeDelegationToken (KIP-48): lists tokens with their HMACs; v3 adds who requested each (KIP-373). Thread-safe.</summary>
internal sealed class DescribeDelegationTokenHandler(Func<MetadataImage> image, TokenSettings settings)
    : ApiHandler<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse>
{
    /// <summary>Other users' tokens are left out without DESCRIBE on the token or DESCRIBE_TOKENS on its owner.</summary>
    private protected override DescribeDelegationTokenResponse? Authorize(RequestContext context, DescribeDelegationTokenRequest request) => null;

    protected override ValueTask<DescribeDelegationTokenResponse?> AnswerAsync(RequestContext context, DescribeDelegationTokenRequest request)
    {
        var error = !TokenRequests.AreAllowed(context) ? ErrorCode.DelegationTokenRequestNotAllowed
            : !settings.IsEnabled ? ErrorCode.DelegationTokenAuthDisabled
            : ErrorCode.None;
        if (error != ErrorCode.None)
        {
            return new(new DescribeDelegationTokenResponse { ErrorCode = error });
        }

        var asked = request.Owners?.Select(static owner => $"{owner.PrincipalType}:{owner.PrincipalName}").ToHashSet();
        var tokens = image().DelegationTokens.Tokens.Values
            .Where(token => asked?.Overlaps(PartiesOf(token)) != false && IsVisible(context, token))
            .OrderBy(static token => token.IssueTimestamp);

        // There may be too many tokens to search them on the thread that serves the connections.
        return new(context.Offload<DescribeDelegationTokenResponse?>(
            () => new DescribeDelegationTokenResponse { Tokens = [.. tokens.Select(token => Describe(token, context.ApiVersion))] }));
    }

    private static string[] PartiesOf(DelegationTokenRecord token) => [token.Owner, token.Requester, .. token.Renewers];

    private static bool IsVisible(RequestContext context, DelegationTokenRecord token) =>
        PartiesOf(token).Contains(context.Connection.PrincipalText)
        || context.Has(Right.DescribeToken, token.TokenId)
        || context.Has(Right.DescribeTokensOfUser, token.Owner);

    private static (string Type, string Name) Split(string principal) => principal.Split(':', 2) is [var type, var name] ? (type, name) : ("", principal);

    private DescribeDelegationTokenResponse.DescribedDelegationToken Describe(DelegationTokenRecord token, short version)
    {
        var described = new DescribeDelegationTokenResponse.DescribedDelegationToken
        {
            TokenId = token.TokenId,
            Hmac = settings.Sign(token.TokenId),
            IssueTimestamp = token.IssueTimestamp,
            ExpiryTimestamp = token.ExpirationTimestamp,
            MaxTimestamp = token.MaxTimestamp,
        };
        (described.PrincipalType, described.PrincipalName) = Split(token.Owner);
        if (version >= TokenRequests.FirstVersionWithRequester)
        {
            (described.TokenRequesterPrincipalType, described.TokenRequesterPrincipalName) = Split(token.Requester);
        }

        foreach (var (type, name) in token.Renewers.Select(Split))
        {
            described.Renewers.Add(new() { PrincipalType = type, PrincipalName = name });
        }

        return described;
    }
}
