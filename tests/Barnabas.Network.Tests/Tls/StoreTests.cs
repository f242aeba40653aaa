using System.Text;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Network.Tls.Stores;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

/// <summary>The files in Stores were made by keytool and openssl, with Stores/make.sh.</summary>
public sealed class StoreTests : IDisposable
{
    private readonly string _scratch = Path.GetTempFileName();

    public void Dispose() => File.Delete(_scratch);

    [Theory]
    [InlineData("keytool.jks", "store-secret", "key-secret")]
    [InlineData("keytool.jks", "", "key-secret")]
    [InlineData("keytool.p12", "store-secret", "")]
    [InlineData("legacy.p12", "store-secret", "")]
    [InlineData("pkcs1.pem", "", "")]
    [InlineData("encrypted.pem", "", "key-secret")]
    public void Key_store_is_read(string file, string password, string keyPassword)
    {
        TlsIdentity identity = Load(PathOf(file), password, keyPassword);
        Assert.Equal(("CN=localhost", true), (identity.Certificate.Subject, identity.Certificate.HasPrivateKey));
    }

    [Theory]
    [InlineData("trust.jks", "store-secret")]
    [InlineData("trust.jks", "")]
    [InlineData("trust.p12", "store-secret")]
    [InlineData("trust.der", "")]
    [InlineData("trust.p7b", "")]
    [InlineData("trust-windows.p7b", "")]
    public void Trust_store_is_read(string file, string password)
    {
        TlsTrust trust = TlsTrust.Load(TlsBench.Settings(new() { [TlsSettings.TrustStore] = PathOf(file), [TlsSettings.TrustStorePassword] = password }));
        Assert.Null(trust.FaultOf(Load(PathOf("pkcs1.pem")), TlsRole.Server));
    }

    [Theory]
    [InlineData("keytool.jks", "wrong-secret", "", "ssl.keystore.password is not the password")]
    [InlineData("keytool.jks", "store-secret", "", "set ssl.key.password")]
    [InlineData("keytool.p12", "wrong-secret", "", "ssl.keystore.password is not the password")]
    [InlineData("keytool.p12", "", "", "set ssl.keystore.password")]
    [InlineData("encrypted.pem", "", "wrong-secret", "ssl.key.password is not the password")]
    [InlineData("encrypted.pem", "", "", "set ssl.key.password")]
    [InlineData("ed25519.p12", "store-secret", "", "is of type Ed25519, which is not supported")]
    [InlineData("ed25519.pem", "", "key-secret", "is of type Ed25519, which is not supported")]
    [InlineData("ed25519.pem", "", "wrong-secret", "ssl.key.password is not the password")]
    [InlineData("rsa-pss.p12", "store-secret", "", "is of type RSA-PSS, which is not supported")]
    [InlineData("scrypt.pem", "", "key-secret", "is encrypted with scrypt, which is not supported")]
    [InlineData("trust.jks", "store-secret", "", "has no private key")]
    [InlineData("make.sh", "", "", "neither PEM, PKCS12 nor JKS")]
    [InlineData("missing", "", "", "there is no such file")]
    [InlineData("$HOME", "", "", "variables are replaced only")]
    public void Mistake_names_key_and_file_but_no_secret(string file, string password, string keyPassword, string reason)
    {
        string message = Assert.Throws<SettingException>(() => Load(PathOf(file), password, keyPassword)).Message;
        Assert.Contains($"ssl.keystore.location={PathOf(file)}", message);
        Assert.Contains(reason, message);
        Assert.DoesNotContain("-secret", message);
    }

    [Theory]
    [InlineData("keytool.jks")]
    [InlineData("keytool.p12")]
    [InlineData("pkcs1.pem")]
    public void Store_that_is_cut_short_is_a_mistake_like_others(string file)
    {
        byte[] whole = File.ReadAllBytes(PathOf(file));
        for (int length = 0; length < whole.Length - 30; length += 23)
        {
            File.WriteAllBytes(_scratch, whole[..length]);
            Assert.Throws<SettingException>(() => Load(_scratch, "store-secret", "key-secret"));
        }
    }

    [Theory]
    [InlineData("", "utf-8")]
    [InlineData(" ", "utf-8")]
    [InlineData(@"\n", "utf-8")]
    [InlineData("\r\n", "utf-16")]
    public void Pem_is_read_whatever_became_of_its_line_breaks(string lineBreak, string encoding)
    {
        File.WriteAllText(_scratch, File.ReadAllText(PathOf("pkcs1.pem")).ReplaceLineEndings(lineBreak), Encoding.GetEncoding(encoding));
        Assert.True(Load(_scratch).Certificate.HasPrivateKey);
    }

    [Theory]
    [InlineData("pkcs1.pem")]
    [InlineData("encrypted.pem")]
    public void Key_in_DER_is_read(string file)
    {
        File.WriteAllBytes(_scratch, PemText.Blocks(File.ReadAllText(PathOf(file)), "PRIVATE KEY")[0].Bytes);
        var settings = TlsBench.Settings(
            new() { [TlsSettings.KeyFile] = _scratch, [TlsSettings.ChainFile] = PathOf(file), [TlsSettings.KeyPassword] = "key-secret" });
        Assert.True(TlsIdentity.Load(settings)!.Certificate.HasPrivateKey);
    }

    [Fact]
    public void Key_of_another_certificate_is_named_as_such()
    {
        var authority = new TestAuthority();
        var settings = TlsBench.Settings(new() { [TlsSettings.KeyPem] = TestAuthority.PemOf(authority.Issue("a")), [TlsSettings.ChainPem] = authority.Issue("b").ExportCertificatePem() });
        Assert.Contains("ssl.keystore.key does not belong to the certificate 'CN=b'", Assert.Throws<SettingException>(() => TlsIdentity.Load(settings)).Message);
    }

    [Theory]
    [InlineData("chain.jks", false)]
    [InlineData("chain.p12", false)]
    [InlineData("chain-and-trust.p12", true)]
    [InlineData("chain-and-trust-legacy.p12", true)]
    [InlineData("chain-twice.p12", false)]
    [InlineData("chain-twice-legacy.p12", false)]
    [InlineData("ed25519.p12", false)]
    [InlineData("no-key.p12", true)]
    public void Issuer_of_a_key_is_trusted_only_as_an_entry_of_its_own(string file, bool isTrusted)
    {
        TlsTrust trust = TlsTrust.Load(TlsBench.Settings(new() { [TlsSettings.TrustStore] = PathOf(file), [TlsSettings.TrustStorePassword] = "store-secret" }));
        Assert.Equal(isTrusted, trust.FaultOf(Load(PathOf("pkcs1.pem")), TlsRole.Client) is null);
    }

    [Fact]
    public void Key_in_place_of_a_path_is_not_printed() =>
        Assert.DoesNotContain("PRIVATE", Assert.Throws<SettingException>(() => Load(File.ReadAllText(PathOf("pkcs1.pem")))).Message);

    private static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, "Tls", "Stores", file);

    private static TlsIdentity Load(string path, string password = "", string keyPassword = "") =>
        TlsIdentity.Load(TlsBench.Settings(new() { [TlsSettings.KeyStore] = path, [TlsSettings.KeyStorePassword] = password, [TlsSettings.KeyPassword] = keyPassword }))!;
}
