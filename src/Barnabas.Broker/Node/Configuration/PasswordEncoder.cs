using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Metadata.Znodes.Formats;
using static Barnabas.Broker.Configuration.Definitions.SecurityConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>Encrypts dynamic passwords with <c>password.encoder.secret</c>, in Kafka's format: AES with a key from PBKDF2. Immutable.</summary>
internal sealed class PasswordEncoder(BrokerConfiguration configuration) : IPasswordEncoder
{
    private const string Cipher = "AES/CBC/PKCS5Padding";
    private const string Derivation = "PBKDF2WithHmac";
    private const int SaltBytes = 256;

    /// <summary>Someone who can write a znode must not be able to keep a broker busy for minutes.</summary>
    private const int MaxIterations = 1_000_000;

    public static bool IsPassword(string key) => ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition) && definition.IsSensitive;

    public static bool IsEncrypted(string value) => value.Contains("encryptedPassword:", StringComparison.Ordinal);

    public string Encode(string key, string value)
    {
        if (!IsPassword(key) || IsEncrypted(value) || configuration.ZooKeeper.PasswordSecret is not { } secret)
        {
            return value;
        }

        int iterations = Math.Min(configuration.Get(PasswordEncoderIterations), MaxIterations);
        int bits = configuration.Get(PasswordEncoderKeyLength);
        byte[] salt = RandomNumberGenerator.GetBytes(SaltBytes);
        using var aes = Aes.Create();
        aes.Key = Rfc2898DeriveBytes.Pbkdf2(secret, salt, iterations, HashAlgorithmName.SHA512, Math.Clamp(bits / 64, 2, 4) * 8);
        return $"keyFactoryAlgorithm:{Derivation}SHA512,cipherAlgorithm:{Cipher},keyLength:{aes.KeySize},iterations:{iterations},salt:{Convert.ToBase64String(salt)},"
            + $"initializationVector:{Convert.ToBase64String(aes.IV)},passwordLength:{value.Length},"
            + $"encryptedPassword:{Convert.ToBase64String(aes.EncryptCbc(Encoding.UTF8.GetBytes(value), aes.IV))}";
    }

    public string Decode(string key, string stored) => IsPassword(key) && IsEncrypted(stored)
        ? Decrypt(stored, configuration.ZooKeeper.PasswordSecret)
        ?? Decrypt(stored, configuration.Get(PasswordEncoderOldSecret))
        ?? stored
        : stored;

    /// <summary>Returns null if the secret is not the right one.</summary>
    private static string? Decrypt(string stored, string? secret)
    {
        var fields = stored.Split(',').Select(static field => field.Split(':', 2, StringSplitOptions.TrimEntries)).ToLookup(static field => field[0], static field => field[^1]);
        if (secret is null || fields["cipherAlgorithm"].First() != Cipher || Number("iterations") > MaxIterations || Number("keyLength") > 256)
        {
            return null;
        }

        try
        {
            using var aes = Aes.Create();
            var hash = new HashAlgorithmName(fields["keyFactoryAlgorithm"].First().Replace(Derivation, ""));
            aes.Key = Rfc2898DeriveBytes.Pbkdf2(secret, Bytes("salt"), Number("iterations"), hash, Number("keyLength") / 8);
            string password = Encoding.UTF8.GetString(aes.DecryptCbc(Bytes("encryptedPassword"), Bytes("initializationVector")));
            return password.Length == Number("passwordLength") ? password : null;
        }
        catch (CryptographicException)
        {
            return null;
        }

        int Number(string name) => int.Parse(fields[name].First(), CultureInfo.InvariantCulture);
        byte[] Bytes(string name) => Convert.FromBase64String(fields[name].First());
    }
}
