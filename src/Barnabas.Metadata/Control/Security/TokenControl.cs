using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Security;

/// <summary>Decides on one request about a delegation token (KIP-48). Immutable. <paramref name="settings"/> are the active controller's.</summary>
internal sealed class TokenControl(MetadataImage image, TokenSettings settings, string requester, long nowMs)
{
    // Creating a token needs no permission, and every node keeps tokens in memory, so one user must not be able to exhaust it.
    private const int MaxTokensPerRequester = 10_000;
    private const int MaxRenewers = 100;
    private const int MaxLengthOfPrincipals = 4096;

    private ErrorCode Availability =>
        !settings.IsEnabled ? ErrorCode.DelegationTokenAuthDisabled
        : !image.Features.MetadataVersion.SupportsDelegationTokens ? ErrorCode.UnsupportedVersion
        : ErrorCode.None;

    /// <summary>Returns the records that remove all expired tokens.</summary>
    public static List<VersionedRecord> RemoveExpired(MetadataImage image, long nowMs) =>
        [.. image.DelegationTokens.Tokens.Values.Where(token => IsExpired(token, nowMs)).OrderBy(static token => token.TokenId, StringComparer.Ordinal).Select(Removal)];

    /// <summary>The caller fills in the reply's principals.</summary>
    public ControllerResult<CreateDelegationTokenResponse> Create(CreateDelegationTokenRequest request, string owner, string tokenId)
    {
        if (Availability != ErrorCode.None)
        {
            return ControllerResults.Reply(new CreateDelegationTokenResponse { ErrorCode = Availability });
        }

        long end = After(AtMost(settings.MaxLifetimeMs, request.MaxLifetimeMs));
        var token = new DelegationTokenRecord
        {
            TokenId = tokenId,
            Owner = owner,
            Requester = requester,
            Renewers = request.Renewers.ConvertAll(static renewer => $"{renewer.PrincipalType}:{renewer.PrincipalName}"),
            IssueTimestamp = nowMs,
            MaxTimestamp = end,
            ExpirationTimestamp = Math.Min(end, After(settings.ExpiryMs)),
        };
        if (IsExcessive(token))
        {
            return ControllerResults.Reply(new CreateDelegationTokenResponse { ErrorCode = ErrorCode.PolicyViolation });
        }

        return ControllerResults.Of([new(token, 0)], new CreateDelegationTokenResponse
        {
            TokenId = tokenId,
            Hmac = settings.Sign(tokenId),
            IssueTimestampMs = nowMs,
            MaxTimestampMs = end,
            ExpiryTimestampMs = token.ExpirationTimestamp,
        });
    }

    public ControllerResult<RenewDelegationTokenResponse> Renew(RenewDelegationTokenRequest request)
    {
        var (error, expiryMs, records) = ExpireAfter(request.Hmac, AtMost(settings.ExpiryMs, request.RenewPeriodMs));
        return new(records, new() { ErrorCode = error, ExpiryTimestampMs = expiryMs });
    }

    public ControllerResult<ExpireDelegationTokenResponse> Expire(ExpireDelegationTokenRequest request)
    {
        var (error, expiryMs, records) = ExpireAfter(request.Hmac, request.ExpiryTimePeriodMs);
        return new(records, new() { ErrorCode = error, ExpiryTimestampMs = expiryMs });
    }

    private static bool IsExpired(DelegationTokenRecord token, long nowMs) => Math.Min(token.ExpirationTimestamp, token.MaxTimestamp) < nowMs;

    private static VersionedRecord Removal(DelegationTokenRecord token) => new(new RemoveDelegationTokenRecord { TokenId = token.TokenId }, 0);

    /// <summary>A client that asks for no particular period gets the maximum.</summary>
    private static long AtMost(long maxMs, long askedMs) => askedMs > 0 ? Math.Min(maxMs, askedMs) : maxMs;

    private bool IsExcessive(DelegationTokenRecord token) =>
        token.Renewers.Count > MaxRenewers
        || token.Owner.Length + requester.Length + token.Renewers.Sum(static renewer => renewer.Length) > MaxLengthOfPrincipals
        || (image.DelegationTokens.Tokens is { Count: >= MaxTokensPerRequester } all && all.Values.Count(other => other.Requester == requester) >= MaxTokensPerRequester);

    private long After(long periodMs) => periodMs > long.MaxValue - nowMs ? long.MaxValue : nowMs + periodMs;

    /// <summary>A negative period removes the token.</summary>
    private (ErrorCode Error, long ExpiryMs, VersionedRecord[] Records) ExpireAfter(ReadOnlyMemory<byte> hmac, long periodMs)
    {
        if (Availability != ErrorCode.None)
        {
            return (Availability, 0, []);
        }

        switch (settings.Find(image.DelegationTokens, hmac))
        {
            case null:
                return (ErrorCode.DelegationTokenNotFound, 0, []);
            case var token when token.Owner != requester && !token.Renewers.Contains(requester):
                return (ErrorCode.DelegationTokenOwnerMismatch, 0, []);
            case var token when periodMs < 0:
                return (ErrorCode.None, nowMs, [Removal(token)]);
            case var token when IsExpired(token, nowMs):
                return (ErrorCode.DelegationTokenExpired, 0, []);
            case var token:
                var changed = new DelegationTokenRecord
                {
                    TokenId = token.TokenId,
                    Owner = token.Owner,
                    Requester = token.Requester,
                    Renewers = token.Renewers,
                    IssueTimestamp = token.IssueTimestamp,
                    MaxTimestamp = token.MaxTimestamp,
                    ExpirationTimestamp = Math.Min(token.MaxTimestamp, After(periodMs)),
                };
                return (ErrorCode.None, changed.ExpirationTimestamp, [new(changed, 0)]);
        }
    }
}
