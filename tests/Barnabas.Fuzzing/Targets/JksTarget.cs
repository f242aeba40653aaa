using Barnabas.Network.Security;
using Barnabas.Network.Tls;

namespace Barnabas.Fuzzing.Targets;

/// <summary>A JKS file as key store and as trust store. It gets no password, because no mutation would pass the check of its digest.</summary>
internal sealed class JksTarget() : FuzzTarget("jks")
{
    public override IEnumerable<byte[]> Samples => Stores("*.jks");

    public override IEnumerable<byte[]> Tokens => [.. Hex("FEEDFEED", "00000001", "00000002", "7FFFFFFF", "FFFFFFFF", "3080", "0484"), .. Utf8("X.509")];

    protected override bool Accepts(byte[] input)
    {
        string path = Path.GetTempFileName();
        try
        {
            File.WriteAllBytes(path, input);
            TlsSettings settings = new(key => key switch { TlsSettings.KeyStore or TlsSettings.TrustStore => path, TlsSettings.KeyPassword => "key-secret", _ => null }, key => key);
            return Passes<SettingException>(() => TlsIdentity.Load(settings)) | Passes<SettingException>(() => TlsTrust.Load(settings));
        }
        finally
        {
            File.Delete(path);
        }
    }
}
