using Barnabas.Network.Security;
using Barnabas.Network.Tls;

namespace Barnabas.Fuzzing.Targets;

/// <summary>PEM text as key, chain and trusted certificates.</summary>
internal sealed class PemTarget() : FuzzTarget("pem")
{
    public override IEnumerable<byte[]> Samples => Stores("*.pem");

    public override IEnumerable<byte[]> Tokens => Utf8("-----BEGIN ", "-----END ", "-----", "CERTIFICATE", "PRIVATE KEY", "ENCRYPTED ", "RSA ", "EC ", "Proc-Type:", "\\n", "==", "  ");

    protected override bool Accepts(byte[] input)
    {
        string text = Text(input);
        TlsSettings settings = new(
            key => key switch { TlsSettings.KeyPem or TlsSettings.ChainPem or TlsSettings.TrustedPem => text, TlsSettings.KeyPassword => "key-secret", _ => null }, key => key);
        // Without text, the system's authorities would be loaded.
        return text.Length > 0 && Passes<SettingException>(() => TlsIdentity.Load(settings)) | Passes<SettingException>(() => TlsTrust.Load(settings));
    }
}
