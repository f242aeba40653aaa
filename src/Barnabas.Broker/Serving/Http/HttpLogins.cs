using System.Buffers.Text;
using System.Net;
using System.Text;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;
using Microsoft.Extensions.Logging;

#pragma warning disable RS0030 // Only HTTP servers call this. They run on the thread pool, and never in a simulation.

namespace Barnabas.Broker.Http;

/// <summary>Checks the header <c>Authorization</c> with the SASL mechanisms of Kafka listeners, so that both accept the same users. Thread-safe.</summary>
internal sealed partial class HttpLogins(NodeContext node, Func<MetadataImage> image)
{
    /// <summary>Each check of a password costs this node the hashes that a SCRAM client would compute.</summary>
    private const int MaxChecksAtOnce = 2;

    private readonly PasswordCache _passwords = new(node.Time);
    private readonly SemaphoreSlim _checks = new(MaxChecksAtOnce);
    private readonly ILogger _logger = node.Logging.CreateLogger<HttpLogins>();

    /// <summary>The kinds of credentials that the listeners accept, for messages.</summary>
    public static IEnumerable<string> KindsOf(SaslListener[] listeners) => listeners.SelectMany(static listener => listener.Mechanisms)
        .Select(static mechanism => IsForPasswords(mechanism) ? "a user name and password (HTTP Basic)" : IsForTokens(mechanism) ? "a bearer token" : null)
        .OfType<string>().Distinct();

    /// <summary>Returns null if the credentials are wrong, after the delay with which a listener slows down guessing.</summary>
    /// <exception cref="IOException">The keys that verify tokens are unavailable.</exception>
    public async Task<KafkaPrincipal?> CheckAsync(string authorization, IPAddress peer, SaslListener[] listeners, CancellationToken cancellation)
    {
        var offered = listeners.SelectMany(static listener => listener.Mechanisms);
        LoginStep verdict = await (authorization.Split(' ', 2, StringSplitOptions.TrimEntries) switch
        {
            [var scheme, var token] when scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase) => CheckTokenAsync(token, offered.Where(IsForTokens)),
            [var scheme, var pair] when scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Base64.IsValid(pair)
                && Encoding.UTF8.GetString(Convert.FromBase64String(pair)).Split(':', 2) is [{ Length: > 0 } user, { Length: > 0 } password] =>
                CheckPasswordAsync(user, password, peer, [.. offered.Where(IsForPasswords)], cancellation),
            _ => Task.FromResult<LoginStep>(LoginStep.Refused.Openly("the header Authorization has neither a name and password nor a bearer token")),
        }).ConfigureAwait(false);
        KafkaPrincipal? principal = (verdict as LoginStep.Accepted)?.Principal;
        node.Audit?.NoteLogin(AccessAudit.Registry, new IPEndPoint(peer, 0), principal, "HTTP");
        if (verdict is LoginStep.Refused refused)
        {
            listeners[0].Metrics.Failed(isRenewal: false);
            string detail = SaslSession.Shortened(refused.Detail);
            LogRefused(_logger, peer, detail);
            await node.Threads.Delay(listeners[0].FailureDelay, node.Time, cancellation).ConfigureAwait(false);
        }

        return principal;
    }

    /// <summary>The verdict of one listener on a bearer token.</summary>
    /// <exception cref="IOException">The keys that verify tokens are unavailable.</exception>
    public static Task<LoginStep> CheckTokenAsync(string token, SaslListener? listener) =>
        CheckTokenAsync(token, listener?.Mechanisms.Where(IsForTokens) ?? []);

    private static bool IsForPasswords(OfferedMechanism mechanism) =>
        mechanism.Name is SaslMechanisms.Plain or SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512;

    private static bool IsForTokens(OfferedMechanism mechanism) => mechanism.Name == SaslMechanisms.OAuthBearer;

    private static async Task<LoginStep> CheckTokenAsync(string token, IEnumerable<OfferedMechanism> mechanisms)
    {
        LoginStep verdict = LoginStep.Refused.Openly("no listener accepts bearer tokens");
        foreach (OfferedMechanism mechanism in mechanisms.TakeWhile(_ => verdict is LoginStep.Refused))
        {
            ILoginExchange exchange = mechanism.Begin();
            verdict = await exchange.AnswerAsync(Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {token}\u0001\u0001")).ConfigureAwait(false);

            // OAUTHBEARER gives the reason for a refusal only after the client has acknowledged it.
            verdict = verdict is LoginStep.Challenge ? await exchange.AnswerAsync([1]).ConfigureAwait(false) : verdict;
        }

        return verdict;
    }

    private async Task<LoginStep> CheckPasswordAsync(
        string user, string password, IPAddress peer, OfferedMechanism[] mechanisms, CancellationToken cancellation)
    {
        if (_passwords.Find(peer, user, password, mechanisms, image().Scram) is { } known)
        {
            return new LoginStep.Accepted([], known);
        }

        await _checks.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // Taken before the check, so that a password which is changed meanwhile is not remembered as current.
            ScramImage credentials = image().Scram;
            if (_passwords.Find(peer, user, password, mechanisms, credentials) is { } checkedMeanwhile)
            {
                return new LoginStep.Accepted([], checkedMeanwhile);
            }

            List<string> errors = [];
            foreach (OfferedMechanism mechanism in mechanisms)
            {
                LoginStep verdict = await LogInAsync(mechanism, user, password).ConfigureAwait(false);
                if (verdict is LoginStep.Accepted accepted)
                {
                    _passwords.Add(peer, user, password, mechanism, credentials, accepted.Principal);
                    return accepted;
                }

                errors.Add($"{mechanism.Name}: {((LoginStep.Refused)verdict).Detail}");
            }

            return LoginStep.Refused.Openly(errors is [] ? "no listener accepts passwords" : string.Join("; ", errors));
        }
        finally
        {
            _checks.Release();
        }
    }

    /// <summary>Runs both sides of a login in this process.</summary>
    private async Task<LoginStep> LogInAsync(OfferedMechanism mechanism, string user, string password)
    {
        Dictionary<string, string> options = new() { ["username"] = user, ["password"] = password };
        var client = SaslLogin.Of(new()
        {
            Mechanism = mechanism.Name,
            MechanismKey = SaslConfigs.SaslEnabledMechanisms.Name,
            Jaas = new JaasEntry(SaslMechanisms.ModuleOf(mechanism.Name), options, "the header Authorization"),
            Values = static _ => null,
            Properties = new(node.Options.SystemProperties),
            Time = node.Time,
        });
        LocalChannel channel = new(mechanism.Begin());
        try
        {
            await client.RunAsync(channel, CancellationToken.None).ConfigureAwait(false);
            return channel.Accepted!;
        }
        catch (SaslException e)
        {
            return LoginStep.Refused.Openly(e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "A client of the schema registry at {Peer} failed authentication: {Detail}")]
    private static partial void LogRefused(ILogger logger, IPAddress peer, string detail);

    private sealed class LocalChannel(ILoginExchange exchange) : ISaslChannel
    {
        public string Host => "this broker";

        public LoginStep.Accepted? Accepted { get; private set; }

        public async Task<byte[]> ExchangeAsync(byte[] message) => await exchange.AnswerAsync(message).ConfigureAwait(false) switch
        {
            LoginStep.Challenge challenge => challenge.Reply,
            LoginStep.Accepted accepted => (Accepted = accepted).Reply,
            var refused => throw new SaslException(((LoginStep.Refused)refused).Detail),
        };
    }
}
