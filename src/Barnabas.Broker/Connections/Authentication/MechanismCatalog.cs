using Barnabas.Broker.Authentication.Kerberos;
using Barnabas.Broker.Authentication.OAuth;
using Barnabas.Broker.Authentication.Scram;
using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Configuration.Definitions.SaslConfigs;

namespace Barnabas.Broker.Authentication;

/// <summary>Sets up the broker's side of each mechanism from a listener's settings. Owned by <see cref="BrokerSasl"/>, which calls it under a lock.</summary>
internal sealed class MechanismCatalog(BrokerOptions options, Func<MetadataImage> image, ILogger logger, NodeTasks tasks)
{
    private const string SignedHandler = "OAuthBearerValidatorCallbackHandler";
    private const string UnsignedHandler = "OAuthBearerUnsecuredValidatorCallbackHandler";

    /// <summary>The mechanisms whose keys and salts survive a change of the configuration.</summary>
    private readonly Dictionary<(string Listener, string Mechanism), Func<ILoginExchange>> _lasting = [];
    private string? _keytab;
    private Action<Action>? _kerberosPool;

    /// <summary>Returns the PLAIN users that the listener with this name has now.</summary>
    public required Func<string, PlainUsers?> PlainUsersOf { private get; init; }

    /// <exception cref="SettingException">The listener's settings for the mechanism cannot be used.</exception>
    public OfferedMechanism Offer(ListenerSasl listener, string mechanism)
    {
        SaslSettings settings = listener.SettingsOf(mechanism);
        // Ignoring a handler or a principal builder could let in clients that it would refuse.
        settings.BuiltInClass(SecurityConfigs.PrincipalBuilderClass.Name, "DefaultKafkaPrincipalBuilder");
        string? handler =
            settings.BuiltInClass(
                SaslServerCallbackHandlerClass.Name,
                "PlainServerCallbackHandler",
                "ScramServerCallbackHandler",
                "SaslServerCallbackHandler",
                SignedHandler,
                UnsignedHandler);
        Func<ILoginExchange> begin = settings.Mechanism switch
        {
            SaslMechanisms.Plain => OfferPlain(listener, settings),
            SaslMechanisms.Gssapi => OfferKerberos(settings),
            SaslMechanisms.OAuthBearer when handler == SignedHandler
                || (handler != UnsignedHandler && settings[SaslOAuthBearerJwksEndpointUrl.Name] is not null) =>
                Once(OfferSigned),
            SaslMechanisms.OAuthBearer => OfferUnsigned(listener, settings, hasUnsignedHandler: handler == UnsignedHandler),
            _ => Once(OfferScram),
        };
        return new(settings.Mechanism, begin, (long)(settings.Number(ListenersConfigs.ConnectionsMaxReauthMs.Name) ?? 0));

        Func<ILoginExchange> Once(Func<ListenerSasl, SaslSettings, Func<ILoginExchange>> offer) =>
            _lasting.GetValueOrDefault((listener.Name, mechanism)) ?? (_lasting[(listener.Name, mechanism)] = offer(listener, settings));
    }

    private Predicate<string> IsNodeUserOf(ListenerSasl listener, SaslSettings settings) =>
        user => user == settings.Jaas["username"] && listener.IsBetweenNodesOf(image().Cluster);

    private Func<ILoginExchange> OfferPlain(ListenerSasl listener, SaslSettings settings)
    {
        PlainUsers users = new(listener.AllJaas(settings.Mechanism), settings.Jaas.Source)
        {
            Current = () => PlainUsersOf(listener.Name),
            IsNodeUser = IsNodeUserOf(listener, settings),
        };
        return () => users;
    }

    private Func<ILoginExchange> OfferScram(ListenerSasl listener, SaslSettings settings)
    {
        ScramAccounts accounts = new(ScramHash.Of(settings.Mechanism), image, options.Time)
        {
            Tokens = options.Configuration.TokenSettings,
            IsNodeUser = IsNodeUserOf(listener, settings),
            Own = listener.IsOfControllers && (settings.Jaas["username"], settings.Jaas["password"]) is ({ } user, { Length: > 0 } password) ? (user, password) : null,
        };
        return () => new ScramExchange(accounts, ScramHash.NewNonce());
    }

    private Func<ILoginExchange> OfferSigned(ListenerSasl listener, SaslSettings settings)
    {
        settings.BuiltInClass(SaslOAuthBearerJwtValidatorClass.Name, "DefaultJwtValidator", "BrokerJwtValidator");
        SignedTokenValidator.RequireIssuer(settings);
        SignedTokenValidator validator = new(settings, new SigningKeys(settings, logger, tasks));
        if (validator.LacksAudience)
        {
            AuthenticationLog.NoAudience(logger, listener.Name);
        }

        return () => new OAuthExchange(validator.ValidateAsync);
    }

    private Func<ILoginExchange> OfferUnsigned(ListenerSasl listener, SaslSettings settings, bool hasUnsignedHandler)
    {
        // Anybody can make an unsigned token, so a forgotten URL must not be enough to accept one.
        if (!hasUnsignedHandler && settings.Jaas.WithPrefix("unsecured").Count == 0)
        {
            throw new SettingException(
                $"{settings.MechanismKey} has OAUTHBEARER, but nothing checks tokens: set {SaslOAuthBearerJwksEndpointUrl}. "
                    + $"To accept unsigned tokens in development, add unsecuredValidatorPrincipalClaimName=\"sub\" to {settings.Jaas.Source}.");
        }

        AuthenticationLog.UnsignedTokens(logger, listener.Name);
        UnsignedTokenValidator validator = new(settings.Jaas, options.Time);
        return () => new OAuthExchange(validator.ValidateAsync);
    }

    private Func<ILoginExchange> OfferKerberos(SaslSettings settings)
    {
        if (settings.Jaas["principal"] is not { Length: > 0 } principal || principal == "*" || principal.Count('@') > 1)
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

        // As in Kafka, DEFAULT stands for the default realm, even if the broker's principal is in another.
        string realm = KerberosSetup.DefaultRealm(settings) ?? principal.Split('@').ElementAtOrDefault(1) ?? throw new SettingException(
            $"principal in {settings.Jaas.Source} has no realm, and krb5.conf has no default_realm: write it as {principal}@REALM.");
        string qualified = principal.Contains('@') ? principal : $"{principal}@{realm}";
        // The key has a default, so it is blank only if it was set so. Such a list maps no name.
        string[] rules = JavaText.Items(settings[SaslKerberosPrincipalToLocalRules.Name], ',');
        if (rules.Contains("DEFAULT") && !qualified.EndsWith($"@{realm}", StringComparison.Ordinal))
        {
            AuthenticationLog.OtherDefaultRealm(logger, realm, qualified);
        }

        KerberosNames names = new(rules, realm);
        Action<Action> pool = _kerberosPool ??= options.Threads.Pool("kerberos", static () => 2);
        return () => new KerberosExchange(qualified, names, options.Threads, pool);
    }
}
