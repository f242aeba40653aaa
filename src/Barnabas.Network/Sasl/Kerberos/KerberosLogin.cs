using System.Buffers;
using System.Net.Security;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.Kerberos;

/// <summary>Logs in with GSSAPI (RFC 4752), from a keytab or a ticket cache. Thread-safe.</summary>
internal sealed class KerberosLogin : SaslLogin
{
    private readonly string _service;
    private readonly (string Path, string Principal)? _keytab;
    private readonly string? _cache;
    private readonly Lock _gate = new();
    private bool _hasHadTicket;

    public KerberosLogin(SaslSettings settings)
        : base(settings)
    {
        _service = settings.Jaas["serviceName"] ?? settings[KerberosSetup.ServiceKey] ?? throw new SettingException(
            $"{settings.MechanismKey} is GSSAPI, the default, which needs {KerberosSetup.ServiceKey}: set that (usually to kafka), or choose another mechanism.");
        _keytab = KerberosSetup.Prepare(settings) is { } path ? (path, PrincipalOf(settings)) : null;
        _cache = _keytab is { } keytab ? $"MEMORY:{keytab.Principal} {keytab.Path}" : settings.Jaas["ticketCache"];
    }

    public override string Remedy => $"check that the broker runs as the service {_service} ({KerberosSetup.ServiceKey}), that its keytab has the current key, and that the clocks agree";

    public override async Task RunAsync(ISaslChannel channel, CancellationToken cancellation)
    {
        using NegotiateAuthentication context = new(new NegotiateAuthenticationClientOptions
        {
            Package = "Kerberos",
            TargetName = $"{_service}/{channel.Host}",
            RequiredProtectionLevel = ProtectionLevel.Sign,
            RequireMutualAuthentication = true,
        });
        byte[] reply = [];
        while (!context.IsAuthenticated)
        {
            byte[] message = [];
            // The library blocks while it talks to the KDC.
            await Settings.Threads.Run("Kerberos login", () => message = Step(context, reply)).ConfigureAwait(false);
            reply = await channel.ExchangeAsync(message).ConfigureAwait(false);
        }

        ArrayBufferWriter<byte> offer = new();
        ArrayBufferWriter<byte> choice = new();
        if (context.Unwrap(reply, offer, out _) != NegotiateAuthenticationStatusCode.Completed
            || offer.WrittenSpan is not [var layers, _, _, _]
            || (layers & KerberosSetup.NoSecurityLayer) == 0
            || context.Wrap([KerberosSetup.NoSecurityLayer, 0, 0, 0], choice, requestEncryption: false, out _) != NegotiateAuthenticationStatusCode.Completed)
        {
            throw new SaslException($"{channel.Host} does not offer GSSAPI without a security layer: check that the address is a broker of your cluster.");
        }

        await channel.ExchangeAsync(choice.WrittenSpan.ToArray()).ConfigureAwait(false);
    }

    /// <summary>The library adds the default realm of krb5.conf itself, but knows nothing of Java's option.</summary>
    private static string PrincipalOf(SaslSettings settings)
    {
        string principal = settings.Jaas.Require("principal");
        return !principal.Contains('@') && settings.Properties[KerberosSetup.RealmProperty] is { } realm ? $"{principal}@{realm}" : principal;
    }

    private byte[] Step(NegotiateAuthentication context, byte[] reply)
    {
        lock (_gate)
        {
            if (_keytab is var (path, principal) && reply.Length == 0 && MitKerberos.FillCache(_cache!, path, principal) is { } reason)
            {
                throw NoTicket($"Kerberos has no ticket for {principal} ({reason}): check principal and keyTab ({path}) in {Settings.Jaas.Source}, krb5.conf and the clock.");
            }

            if (OperatingSystem.IsLinux())
            {
                MitKerberos.UseCache(_cache);
            }

            byte[]? message = context.GetOutgoingBlob(reply, out NegotiateAuthenticationStatusCode status);
            if (status is not (NegotiateAuthenticationStatusCode.Completed or NegotiateAuthenticationStatusCode.ContinueNeeded))
            {
                string kinit = _keytab is null ? $"run kinit or name a keyTab in {Settings.Jaas.Source}, and " : "";
                throw NoTicket($"Kerberos has no ticket for the service {context.TargetName} ({status}): {kinit}check that the KDC knows this name, which is {KerberosSetup.ServiceKey} and the broker's host.");
            }

            _hasHadTicket = true;
            return message ?? [];
        }
    }

    /// <summary>Once the settings have worked, a failure is probably a KDC outage, and worth another attempt.</summary>
    private Exception NoTicket(string message) => _hasHadTicket ? new IOException(message) : new SaslException(message);
}
