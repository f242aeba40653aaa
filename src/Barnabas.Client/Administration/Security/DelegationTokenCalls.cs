using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Administration.Security;

/// <summary>Calls about delegation tokens. Thread-safe.</summary>
internal sealed class DelegationTokenCalls(CallRunner runner)
{
    public Task<DelegationToken> CreateAsync(CreateDelegationTokenOptions options, CancellationToken cancellation)
    {
        var request = new CreateDelegationTokenRequest
        {
            MaxLifetimeMs = MillisecondsOf(options.MaxLifetime),
            Renewers = [.. options.Renewers.Select(Split).Select(static renewer => new CreateDelegationTokenRequest.CreatableRenewers { PrincipalType = renewer.Type, PrincipalName = renewer.Name })],
        };
        if (options.Owner is { } wanted)
        {
            (request.OwnerPrincipalType, request.OwnerPrincipalName) = Split(wanted);
        }

        var call = Call<DelegationToken>("createDelegationToken", async ask =>
        {
            using var answer = await ask.SendAsync(ApiKey.CreateDelegationToken, _ => request).ConfigureAwait(false);
            var token = answer.Response;
            ask.ThrowIf(token.ErrorCode);
            string owner = $"{token.PrincipalType}:{token.PrincipalName}";
            ask.Set(0, new()
            {
                TokenId = token.TokenId,
                Hmac = token.Hmac.ToArray(),
                Owner = owner,
                Requester = RequesterOf(token.TokenRequesterPrincipalType, token.TokenRequesterPrincipalName, owner),
                Renewers = options.Renewers,
                IssueTimestamp = token.IssueTimestampMs,
                ExpiryTimestamp = token.ExpiryTimestampMs,
                MaxTimestamp = token.MaxTimestampMs,
            });
        });
        return runner.RunAsync(call, options, cancellation);
    }

    public Task<long> RenewAsync(ReadOnlyMemory<byte> hmac, TimeSpan? period, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        Call<long>("renewDelegationToken", async ask =>
        {
            var response = await ask.SendAsync(new RenewDelegationTokenRequest { Hmac = hmac, RenewPeriodMs = MillisecondsOf(period) }).ConfigureAwait(false);
            ask.ThrowIf(response.ErrorCode);
            ask.Set(0, response.ExpiryTimestampMs);
        }),
        options,
        cancellation);

    public Task<long> ExpireAsync(ReadOnlyMemory<byte> hmac, TimeSpan? after, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        Call<long>("expireDelegationToken", async ask =>
        {
            var response = await ask.SendAsync(new ExpireDelegationTokenRequest { Hmac = hmac, ExpiryTimePeriodMs = MillisecondsOf(after) }).ConfigureAwait(false);
            ask.ThrowIf(response.ErrorCode);
            ask.Set(0, response.ExpiryTimestampMs);
        }),
        options,
        cancellation);

    public Task<ImmutableArray<DelegationToken>> DescribeAsync(IReadOnlyCollection<string>? owners, CallOptions? options, CancellationToken cancellation)
    {
        var request = new DescribeDelegationTokenRequest
        {
            // An empty list would match no tokens.
            Owners = owners is null or { Count: 0 }
                ? null
                : [.. owners.Select(Split).Select(static owner => new DescribeDelegationTokenRequest.DescribeDelegationTokenOwner { PrincipalType = owner.Type, PrincipalName = owner.Name })],
        };
        var call = Call<ImmutableArray<DelegationToken>>("describeDelegationToken", async ask =>
        {
            using var answer = await ask.SendAsync(ApiKey.DescribeDelegationToken, _ => request).ConfigureAwait(false);
            ask.ThrowIf(answer.Response.ErrorCode);
            ask.Set(0, [.. answer.Response.Tokens.Select(TokenOf).OrderBy(static token => token.IssueTimestamp)]);
        });
        return runner.RunAsync(call, options, cancellation);
    }

    private KeyedCall<int, T> Call<T>(string name, Func<Ask<int, T>, Task> ask) => new(name, new AnyPlacement<int>(runner.Cluster), ask);

    private static DelegationToken TokenOf(DescribeDelegationTokenResponse.DescribedDelegationToken token)
    {
        string owner = $"{token.PrincipalType}:{token.PrincipalName}";
        return new()
        {
            TokenId = token.TokenId,
            Hmac = token.Hmac.ToArray(),
            Owner = owner,
            Requester = RequesterOf(token.TokenRequesterPrincipalType, token.TokenRequesterPrincipalName, owner),
            Renewers = [.. token.Renewers.Select(static renewer => $"{renewer.PrincipalType}:{renewer.PrincipalName}")],
            IssueTimestamp = token.IssueTimestamp,
            ExpiryTimestamp = token.ExpiryTimestamp,
            MaxTimestamp = token.MaxTimestamp,
        };
    }

    /// <summary>Responses below version 3 have no requester, because only the owner could request a token.</summary>
    private static string RequesterOf(string type, string name, string owner) => type.Length == 0 ? owner : $"{type}:{name}";

    private static long MillisecondsOf(TimeSpan? period) => (long?)period?.TotalMilliseconds ?? -1;

    private static (string Type, string Name) Split(string principal) => principal.Split(':', 2) is [{ Length: > 0 } type, { Length: > 0 } name]
        ? (type, name)
        : throw new ArgumentException($"'{principal}' is not a principal: write its type and name, such as User:alice.", nameof(principal));
}
