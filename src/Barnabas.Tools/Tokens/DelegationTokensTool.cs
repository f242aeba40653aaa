using System.Buffers.Text;
using System.CommandLine;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tokens;

/// <summary><c>kafka-delegation-tokens</c>: creates, renews, expires and describes delegation tokens (KIP-48).</summary>
internal sealed class DelegationTokensTool : Tool
{
    internal override string Name => "delegation-tokens";

    internal override string Summary => "Creates, renews, expires and describes delegation tokens, with which jobs log in as a user.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --command-config alice.properties --create --renewer-principal User:scheduler",
        "--bootstrap-server localhost:9092 --command-config alice.properties --describe",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Create, Renew, Expire, Describe, Owner, Renewer, MaxLifetime, RenewPeriod, ExpiryPeriod, Hmac];

    private Connection Connection { get; } = new();

    private Option<bool> Create { get; } = Flags.Switch("--create", "Creates a token.");

    private Option<bool> Renew { get; } = Flags.Switch("--renew", "Extends the expiry time of a token.");

    private Option<bool> Expire { get; } = Flags.Switch("--expire", "Lets a token expire.");

    private Option<bool> Describe { get; } = Flags.Switch("--describe", "Shows the tokens that you may see.");

    private Option<string[]> Owner { get; } = Flags.Texts("--owner-principal", "User:name", "The owner of the new token (default: you), or of the tokens to show.");

    private Option<string[]> Renewer { get; } = Flags.Texts("--renewer-principal", "User:name", "Who may renew the new token besides its owner.");

    private Option<long?> MaxLifetime { get; } = Flags.LongNumber("--max-life-time-period", "ms", "How long the new token can be renewed (default: -1, for delegation.token.max.lifetime.ms).");

    private Option<long?> RenewPeriod { get; } = Flags.LongNumber("--renew-time-period", "ms", "How long the renewed token is valid (default: -1, for delegation.token.expiry.time.ms).");

    private Option<long?> ExpiryPeriod { get; } = Flags.LongNumber("--expiry-time-period", "ms", "How long until the token expires (default: -1, immediately).");

    private Option<string?> Hmac { get; } = Flags.Text("--hmac", "base64", "The token's secret, as --create and --describe show it.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Create, Renew, Expire, Describe);
        try
        {
            await (run.Has(Create) ? CreateAsync(run) : run.Has(Describe) ? DescribeAsync(run) : ChangeExpiryAsync(run)).ConfigureAwait(false);
            return 0;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.DelegationTokenRequestNotAllowed)
        {
            throw new ToolException("Only a user who has logged in, and not with a token, may ask for this: give --command-config a SASL credential or a client certificate.", e);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.DelegationTokenAuthDisabled)
        {
            throw new ToolException("The cluster has no delegation tokens: start every node with the same delegation.token.secret.key.", e);
        }
    }

    private async Task CreateAsync(Invocation run)
    {
        run.Refuse(Create.Name, Hmac, RenewPeriod, ExpiryPeriod);
        var options = new CreateDelegationTokenOptions
        {
            Owner = Principals.Of(run, Owner) is { Length: <= 1 } owners ? owners.FirstOrDefault() : throw new UsageException($"A token has one owner: give {Owner.Name} once."),
            Renewers = [.. Principals.Of(run, Renewer)],
            MaxLifetime = Periods.Of(run.Get(MaxLifetime)),
        };
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        run.Results.Tell($"Calling create token operation with renewers :{TokenReport.ListOf(options.Renewers)} , max-life-time-period :{run.Get(MaxLifetime) ?? -1}");
        var token = await admin.CreateDelegationTokenAsync(options, run.Cancellation).ConfigureAwait(false);
        TokenReport.Show(run, [$"Created delegation token with tokenId : {token.TokenId}", ""], [token]);
    }

    private async Task DescribeAsync(Invocation run)
    {
        run.Refuse(Describe.Name, Hmac, MaxLifetime, RenewPeriod, ExpiryPeriod);
        string[] owners = Principals.Of(run, Owner);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        run.Results.Tell($"Calling describe token operation for {(owners.Length == 0 ? "current user." : $"owners: {TokenReport.ListOf(owners)}")}");
        var tokens = await admin.DescribeDelegationTokensAsync(owners, null, run.Cancellation).ConfigureAwait(false);
        TokenReport.Show(run, [$"Total number of tokens : {tokens.Length}"], tokens);
    }

    private async Task ChangeExpiryAsync(Invocation run)
    {
        var (operation, period, otherPeriod) = run.Has(Renew) ? ("renew", run.Get(RenewPeriod), ExpiryPeriod) : ("expire", run.Get(ExpiryPeriod), RenewPeriod);
        run.Refuse($"--{operation}", Owner, Renewer, MaxLifetime, otherPeriod);
        string secret = run.Require(Hmac);
        byte[] hmac = Base64.IsValid(secret) ? Convert.FromBase64String(secret) : throw new UsageException($"{Hmac.Name} is not base64: copy the whole HMAC that --describe shows.");
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        // Apache's tool repeats the secret here, which puts it into the log of every job that renews a token.
        run.Results.Tell($"Calling {operation} token operation with hmac :[hidden] , {operation}-time-period :{period ?? -1}");
        long expiry = await (run.Has(Renew)
            ? admin.RenewDelegationTokenAsync(hmac, Periods.Of(period), null, run.Cancellation)
            : admin.ExpireDelegationTokenAsync(hmac, Periods.Of(period), null, run.Cancellation)).ConfigureAwait(false);
        TokenReport.ShowExpiry(run, operation, expiry);
    }
}
