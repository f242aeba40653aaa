using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Tls.Stores;

/// <summary>
/// A key store or trust store: JKS, PKCS12, PKCS7, PEM or DER. The content determines the format, because <c>ssl.keystore.type</c> is often left
/// at JKS for other files. Every method reports mistakes as a <see cref="SettingException"/>. Immutable.
/// </summary>
internal sealed class Store
{
    private readonly TlsSettings _settings;
    private readonly byte[] _bytes;
    private readonly string? _pem;

    private Store(TlsSettings settings, string key, byte[] bytes, string text)
    {
        _settings = settings;
        _bytes = bytes;
        _pem = text.Contains(PemText.Begin, StringComparison.Ordinal) ? text : null;
        Source = settings.Describe(key);
    }

    /// <summary>The key and the file, for messages.</summary>
    public string Source { get; }

    private bool IsJks => _bytes.AsSpan().StartsWith(JavaKeyStore.Magic);

    /// <summary>PKCS12 begins with its version, a certificate with a further sequence.</summary>
    private bool IsPkcs12 => _pem is null && _bytes is [0x30, ..] && new AsnReader(_bytes, AsnEncodingRules.BER).ReadSequence().PeekTag() == Asn1Tag.Integer;

    /// <summary>Opens the store that a configuration key contains or points to.</summary>
    public static Store Of(TlsSettings settings, string key) =>
        key is TlsSettings.KeyPem or TlsSettings.ChainPem or TlsSettings.TrustedPem ? new(settings, key, [], settings[key]!) : OfFile(settings, key, settings[key]!);

    public static Store OfFile(TlsSettings settings, string key, string path)
    {
        if (path.Contains(PemText.Begin, StringComparison.Ordinal))
        {
            // The message below would print the private key.
            throw new SettingException($"{settings.NameOf(key)} holds PEM text: set it to the path of a file.");
        }

        try
        {
            byte[] bytes = SmallFile.Read(path);
            return bytes.Length > 0 ? new(settings, key, bytes, TextFile.Skim(bytes)) : throw new SettingException($"{settings.Describe(key)} is empty: copy or export it again.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            string reason = Directory.Exists(path) ? "it is a directory" : e is FileNotFoundException or DirectoryNotFoundException ? "there is no such file" : e.Message.TrimEnd('.');
            reason += TypedSettings.MistakeInPath(path) is { } mistake ? $"; {mistake}" : "";
            throw new SettingException($"{settings.Describe(key)} cannot be read ({reason}): correct the path or the file's permissions.");
        }
    }

    /// <summary>Returns all certificates. Those of a PKCS12 store come with their private keys.</summary>
    /// <param name="passwordKey">The configuration key that holds the store's password.</param>
    public List<X509Certificate2> Certificates(string passwordKey) => Parse<List<X509Certificate2>>(() =>
    {
        if (IsJks)
        {
            return [.. JksEntries(passwordKey).SelectMany(static entry => entry.Chain).Select(X509CertificateLoader.LoadCertificate)];
        }

        if (_pem is not null)
        {
            return [.. PemText.Blocks(_pem, "CERTIFICATE").Concat(PemText.Blocks(_pem, "PKCS7")).SelectMany(static block => Der.Certificates(block.Bytes))];
        }

        if (_bytes is not [0x30, ..])
        {
            throw new SettingException($"{Source} is neither PEM, PKCS12 nor JKS: name another file, or convert it with keytool -importkeystore -deststoretype PKCS12.");
        }

        return IsPkcs12 ? Pkcs12WithKeys(passwordKey) : Der.Certificates(_bytes);
    });

    /// <summary>Returns the private keys of a JKS, PEM or DER store. The caller disposes them.</summary>
    public List<AsymmetricAlgorithm> Keys() => Parse<List<AsymmetricAlgorithm>>(() =>
    {
        string? password = _settings[TlsSettings.KeyPassword] ?? _settings[TlsSettings.KeyStorePassword];
        if (IsJks)
        {
            return
            [
                .. JavaKeyStore.Entries(_bytes).Select(static entry => entry.Key).OfType<byte[]>()
                    .Select(key => Import("PRIVATE KEY", JavaKeyStore.Unprotect(key, password ?? "") ?? throw WrongPassword(TlsSettings.KeyPassword), null)),
            ];
        }

        if (_pem is null && Der.LabelOfKey(_bytes) is { } label)
        {
            return [Import(label, _bytes, password)];
        }

        return _pem?.Contains("Proc-Type:", StringComparison.Ordinal) == true
            ? throw new SettingException($"The key in {Source} is encrypted in OpenSSL's legacy format: convert it with openssl pkcs8 -topk8.")
            : [.. PemText.Blocks(_pem ?? "", "PRIVATE KEY").Select(block => Import(block.Label, block.Bytes, password))];
    });

    /// <summary>
    /// Returns the certificates to trust. As in Java, a key's own certificate is one of them and the rest of its chain is not, so that a key store can serve as
    /// the trust store without accepting every certificate from the same authority.
    /// </summary>
    public List<X509Certificate2> Trusted() => Parse<List<X509Certificate2>>(() =>
    {
        if (IsJks)
        {
            return [.. JksEntries(TlsSettings.TrustStorePassword).SelectMany(static entry => entry.Chain.Take(1)).Select(X509CertificateLoader.LoadCertificate)];
        }

        if (!IsPkcs12)
        {
            return Certificates(TlsSettings.TrustStorePassword);
        }

        // .NET checks the password and the integrity, but does not expose the entries.
        Pkcs12(TlsSettings.TrustStorePassword, ignoresKeys: true).ForEach(static certificate => certificate.Dispose());
        return Pkcs12Entries.Trusted(_bytes, _settings[TlsSettings.TrustStorePassword]).ConvertAll(X509CertificateLoader.LoadCertificate);
    });

    private List<(byte[]? Key, List<byte[]> Chain)> JksEntries(string passwordKey)
    {
        var entries = JavaKeyStore.Entries(_bytes);
        // Like Java, reads a store without a password, and then does not check its integrity.
        return _settings[passwordKey] is not { } password || JavaKeyStore.IsSealedWith(_bytes, password) ? entries : throw WrongPassword(passwordKey);
    }

    private List<X509Certificate2> Pkcs12WithKeys(string passwordKey)
    {
        try
        {
            return Pkcs12(passwordKey, ignoresKeys: false);
        }
        catch (Exception e) when (e is CryptographicException or SettingException)
        {
            // If the store or its password is at fault, this fails too.
            string? kind = Pkcs12(passwordKey, ignoresKeys: true).Select(static certificate => certificate.GetKeyAlgorithm())
                .FirstOrDefault(static kind => !KeyKinds.IsSupported(kind));
            throw kind is not null ? Unsupported(kind) : new SettingException(
                $"The certificates in {Source} can be read, but not the private key: export it with the store's password and AES, as keytool and openssl do by default.");
        }
    }

    private List<X509Certificate2> Pkcs12(string passwordKey, bool ignoresKeys)
    {
        // The default limits are for untrusted files, and too low for a company's list of authorities.
        Pkcs12LoaderLimits limits = new(Pkcs12LoaderLimits.DangerousNoLimits)
        {
            IgnorePrivateKeys = ignoresKeys,
            MacIterationLimit = PasswordEncryption.MaxIterations,
            IndividualKdfIterationLimit = PasswordEncryption.MaxIterations,
        };
        try
        {
            return [.. X509CertificateLoader.LoadPkcs12Collection(_bytes, _settings[passwordKey], loaderLimits: limits)];
        }
        catch (CryptographicException e) when (e.HResult == unchecked((int)0x80070056))
        {
            // ERROR_INVALID_PASSWORD, on every platform.
            throw WrongPassword(passwordKey);
        }
    }

    private AsymmetricAlgorithm Import(string label, byte[] bytes, string? password)
    {
        bool isEncrypted = label.StartsWith("ENCRYPTED", StringComparison.Ordinal);
        string pem = PemEncoding.WriteString(label, bytes);
        if (isEncrypted)
        {
            RequireFewIterations(bytes);
        }

        return Into(RSA.Create()) ?? Into(ECDsa.Create()) ?? throw (isEncrypted ? WhyLocked(bytes, password) : WhyUnreadable(label, bytes));

        AsymmetricAlgorithm? Into(AsymmetricAlgorithm key)
        {
            try
            {
                if (isEncrypted)
                {
                    key.ImportFromEncryptedPem(pem, password);
                }
                else
                {
                    key.ImportFromPem(pem);
                }

                return key;
            }
            catch (Exception e) when (e is CryptographicException or ArgumentException)
            {
                key.Dispose();
                return null;
            }
        }
    }

    /// <summary>Bounds the iteration count, because .NET would run as many as the file specifies.</summary>
    private static void RequireFewIterations(byte[] encryptedKey)
    {
        AsnReader algorithm = new AsnReader(encryptedKey, AsnEncodingRules.BER).ReadSequence().ReadSequence();
        algorithm.ReadObjectIdentifier();
        AsnReader parameters = algorithm.ReadSequence();
        if (parameters.PeekTag() == Asn1Tag.Sequence)
        {
            // PBES2 nests the parameters one level deeper.
            AsnReader derivation = parameters.ReadSequence();
            derivation.ReadObjectIdentifier();
            parameters = derivation.ReadSequence();
        }

        parameters.ReadOctetString();
        PasswordEncryption.Iterations(parameters);
    }

    /// <summary>The algorithm of a key in PKCS#8; null if the bytes are something else.</summary>
    private static string? KindOf(byte[]? key)
    {
        try
        {
            AsnReader fields = new AsnReader(key, AsnEncodingRules.BER).ReadSequence();
            fields.ReadInteger();
            return fields.ReadSequence().ReadObjectIdentifier();
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    private Exception WhyLocked(byte[] encryptedKey, string? password)
    {
        AsnReader fields = new AsnReader(encryptedKey, AsnEncodingRules.BER).ReadSequence();
        AsnReader algorithm = fields.ReadSequence();
        // .NET supports the old schemes, so there the password is the likely cause.
        byte[]? key = algorithm.Clone().ReadObjectIdentifier() == PasswordEncryption.Pbes2
            ? PasswordEncryption.Decrypt(algorithm, fields.ReadOctetString(), password ?? "")
            : null;
        return KindOf(key) is null ? WrongPassword(TlsSettings.KeyPassword) : WhyUnreadable("PRIVATE KEY", key);
    }

    private Exception WhyUnreadable(string label, byte[]? key) => (label == "DSA PRIVATE KEY" ? KeyKinds.Dsa : KindOf(key)) switch
    {
        { } kind when !KeyKinds.IsSupported(kind) => Unsupported(kind),
        _ => new InvalidDataException($"the {label} is not a valid RSA or ECDSA key"),
    };

    private SettingException Unsupported(string kind) =>
        new($"The private key in {Source} is of type {KeyKinds.NameOf(kind)}, which is not supported: use a certificate with an RSA or ECDSA key.");

    private T Parse<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is InvalidDataException or AsnContentException or CryptographicException)
        {
            throw new SettingException($"{Source} is damaged or of a kind that .NET cannot read ({e.Message.TrimEnd('.')}): copy or export it again.");
        }
        catch (NotSupportedException e)
        {
            throw new SettingException(
                $"{Source} is encrypted with {e.Message.TrimEnd('.')}, which is not supported: encrypt it with PBKDF2 and AES, as keytool and openssl do by default.");
        }
    }

    private SettingException WrongPassword(string key)
    {
        string locked = key == TlsSettings.KeyPassword ? $"the private key in {Source}" : Source;
        return new(_settings[key] is null
            ? $"A password protects {locked}: set {_settings.NameOf(key)}."
            : $"{_settings.NameOf(key)} is not the password of {locked}: correct it.");
    }
}
