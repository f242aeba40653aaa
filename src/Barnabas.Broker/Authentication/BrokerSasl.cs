using System.Diagnostics.Metrics;
using Barnabas.Broker.Authentication.Kerberos;
using Barnabas.Broker.Authentication.OAuth;
using Barnabas.Broker.Authentication.Scram;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Credentials;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>The mechanisms of a node's SASL listeners, set up once from its configuration file. Thread-safe.</summary>
internal sealed class BrokerSasl : IAsyncDisposable
{
    private const string HandlerKey = "sasl.server.callback.handler.class";
    private const string SignedHandler = "OAuthBearerValidatorCallbackHandler";
    private const string UnsignedHandler = "OAuthBearerUnsecuredValidatorCallbackHandler";

    private readonly BrokerOptions _options;
    private readonly ILogger _logger;
    private readonly Dictionary<string, SaslListener> _listeners = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Meter? _meter;
    private string? _keytab;

    /// <exception cref="ConfigurationException">The SASL settings of a listener cannot be used.</exception>
    public BrokerSasl(BrokerOptions options)
    {
        _options = options;
        _logger = options.Logging.CreateLogger<BrokerSasl>();
        try
        {
            foreach (ListenerEndpoint endpoint in options.Configuration.Listeners)
            {
                if (endpoint.SecurityProtocol.HasSasl)
                {
                    _listeners[endpoint.Name] = Prepare(new(options, endpoint.Name), _meter ??= new(AuthenticationMetrics.MeterName));
                }
            }
        }
        catch (SettingException e)
        {
            Stop();
            throw new ConfigurationException(e.Message);
        }
    }

    /// <summary>Has the SCRAM credentials and delegation tokens. Set it before the listeners start.</summary>
    public Func<MetadataImage> Image { private get; set; } = static () => MetadataImage.Empty;

    /// <summary>Counts the logins; null if no listener has SASL.</summary>
    public Meter? Meter => _meter;

    /// <summary>Returns a processor that lets a request of a SASL listener reach the dispatcher only after a login.</summary>
    public IRequestProcessor Guard(IRequestProcessor dispatcher) => _listeners.Count == 0 ? dispatcher : new SaslGate(_listeners, dispatcher);

    public ValueTask DisposeAsync()
    {
        Stop();
        return ValueTask.CompletedTask;
    }

    private void Stop()
    {
        _stopping.Cancel();
        _meter?.Dispose();
    }

    private SaslListener Prepare(ListenerSasl listener, Meter meter)
    {
        if (listener.IgnoredJaasKey is { } ignored)
        {
            AuthenticationLog.JaasWithoutPrefix(_logger, ignored, listener.JaasKey(listener.Enabled[0]));
        }

        var delay = TimeSpan.FromMilliseconds((int)_options.Configuration.Value("connection.failed.authentication.delay.ms")!);
        return new([.. listener.Enabled.Select(mechanism => Offer(listener, listener.SettingsOf(mechanism)))], delay, new(meter, listener.Name), _options.Time, _options.Threads, _logger);
    }

    private OfferedMechanism Offer(ListenerSasl listener, SaslSettings settings)
    {
        // Ignoring a handler or a principal builder could let in clients that it would refuse.
        settings.BuiltInClass("principal.builder.class", "DefaultKafkaPrincipalBuilder");
        string? handler = settings.BuiltInClass(HandlerKey, "PlainServerCallbackHandler", "ScramServerCallbackHandler", "SaslServerCallbackHandler", SignedHandler, UnsignedHandler);
        Func<ILoginExchange> begin = settings.Mechanism switch
        {
            SaslMechanisms.Plain => OfferPlain(settings),
            SaslMechanisms.Gssapi => OfferKerberos(settings),
            SaslMechanisms.OAuthBearer when handler == SignedHandler || (handler != UnsignedHandler && settings[SigningKeys.UrlKey] is not null) => OfferSigned(listener, settings),
            SaslMechanisms.OAuthBearer => OfferUnsigned(listener, settings),
            _ => OfferScram(listener, settings),
        };
        return new(settings.Mechanism, begin, (long)(settings.Number("connections.max.reauth.ms") ?? 0));
    }

    private static Func<ILoginExchange> OfferPlain(SaslSettings settings)
    {
        PlainUsers users = new(settings.Jaas);
        return () => users;
    }

    private Func<ILoginExchange> OfferScram(ListenerSasl listener, SaslSettings settings)
    {
        ScramAccounts accounts = new(ScramHash.Of(settings.Mechanism), () => Image(), _options.Time)
        {
            Tokens = _options.Configuration.TokenSettings,
            Own = listener.IsOfControllers && (settings.Jaas["username"], settings.Jaas["password"]) is ({ } user, { Length: > 0 } password) ? (user, password) : null,
        };
        return () => new ScramExchange(accounts, ScramHash.NewNonce());
    }

    private Func<ILoginExchange> OfferSigned(ListenerSasl listener, SaslSettings settings)
    {
        settings.BuiltInClass("sasl.oauthbearer.jwt.validator.class", "DefaultJwtValidator", "BrokerJwtValidator");
        SignedTokenValidator validator = new(settings, new(settings, _logger, _stopping.Token));
        foreach (string key in new[] { SignedTokenValidator.IssuerKey, SignedTokenValidator.AudienceKey }.Where(key => settings[key] is null))
        {
            AuthenticationLog.UncheckedClaim(_logger, listener.Name, key);
        }

        return () => new OAuthExchange(validator.ValidateAsync);
    }

    private Func<ILoginExchange> OfferUnsigned(ListenerSasl listener, SaslSettings settings)
    {
        // Kafka does not start without an entry either. Enabling the mechanism alone must not open the listener to everybody.
        if (listener.FindJaas(settings.Mechanism) is null)
        {
            throw new SettingException($"{settings.MechanismKey} has OAUTHBEARER, but nothing checks tokens: set {SigningKeys.UrlKey} or, for unsigned tokens in development, {settings.Jaas.Source}.");
        }

        AuthenticationLog.UnsignedTokens(_logger, listener.Name);
        UnsignedTokenValidator validator = new(settings.Jaas, _options.Time);
        return () => new OAuthExchange(validator.ValidateAsync);
    }

    private Func<ILoginExchange> OfferKerberos(SaslSettings settings)
    {
        if (settings.Jaas["principal"]?.Split('@') is not [_, var realm])
        {
            throw new SettingException(
                $"{settings.MechanismKey} has GSSAPI, the default, but {settings.Jaas.Source} has no principal=\"kafka/host@REALM\": add it, or list the mechanisms that you mean.");
        }

        if (KerberosSetup.Prepare(settings) is { } keytab)
        {
            MitKerberos.AcceptWith((_keytab ??= keytab) == keytab
                ? keytab
                : throw new SettingException($"keyTab in {settings.Jaas.Source} is not {_keytab}, but all listeners share one keytab: merge the files with ktutil."));
        }

        KerberosNames names = new(ConfigValue.ParseList(settings[KerberosNames.RulesKey] ?? "DEFAULT"), realm);
        Action<Action> pool = _options.Threads.Pool("kerberos", static () => 2);
        return () => new KerberosExchange(names, _options.Threads, pool);
    }
}
