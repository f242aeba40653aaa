using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Metadata.Records;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>
/// Parses <c>--add-scram</c>: <c>SCRAM-SHA-256=[name=alice,password=alice-secret]</c>. Instead of the password it may have <c>saltedpassword</c> and
/// a base64 <c>salt</c>, and <c>iterations</c> if they are not 4096. Only keys derived from the password are stored (RFC 5802). Stateless.
/// </summary>
internal static class ScramArgument
{
    private const int MinIterations = 4096;
    private const int MaxIterations = 16_384;

    private static readonly string[] Known = ["name", "salt", "iterations", "password", "saltedpassword"];

    /// <exception cref="ToolException">The argument is invalid.</exception>
    public static VersionedRecord Parse(string argument)
    {
        string text = argument.Trim();
        int equals = text.IndexOf('=');
        if (equals < 0)
        {
            throw new ToolException($"Failed to find equals sign in SCRAM argument '{text}'");
        }

        string mechanism = text[..equals];
        var (type, hash) = mechanism switch
        {
            "SCRAM-SHA-256" => (1, HashAlgorithmName.SHA256),
            "SCRAM-SHA-512" => (2, HashAlgorithmName.SHA512),
            _ => throw new ToolException($"The add-scram mechanism {mechanism} is not supported: it is SCRAM-SHA-256 or SCRAM-SHA-512."),
        };
        var parts = PartsOf(text[(equals + 1)..]);
        string name = parts.GetValueOrDefault("name") ?? throw new ToolException("You must supply 'name' to add-scram");
        if (Encoding.UTF8.GetByteCount(name) > short.MaxValue)
        {
            throw new ToolException($"The name in add-scram must not be longer than {short.MaxValue} bytes.");
        }

        int iterations = IterationsOf(parts, mechanism);
        byte[] salted = SaltedPassword(parts, hash, iterations, out byte[] salt);
        byte[] clientKey = Mac(hash, salted, "Client Key");
        return new(
            new UserScramCredentialRecord
            {
                Name = name,
                Mechanism = (sbyte)type,
                Salt = salt,
                StoredKey = CryptographicOperations.HashData(hash, clientKey),
                ServerKey = Mac(hash, salted, "Server Key"),
                Iterations = iterations,
            },
            0);
    }

    private static Dictionary<string, string> PartsOf(string text)
    {
        if (!text.StartsWith('[') || !text.EndsWith(']'))
        {
            throw new ToolException($"Expected configuration string to {(text.StartsWith('[') ? "end with ]" : "start with [")}");
        }

        Dictionary<string, string> parts = new(StringComparer.Ordinal);
        foreach (string part in text[1..^1].Split(','))
        {
            int equals = part.IndexOf('=');
            if (equals < 0)
            {
                throw new ToolException($"No equals sign found in SCRAM component: {part}");
            }

            string value = part[(equals + 1)..];
            parts[part[..equals]] = value.Length >= 2 && value.StartsWith('"') && value.EndsWith('"') ? value[1..^1] : value;
        }

        string[] unknown = [.. parts.Keys.Except(Known).Order(StringComparer.Ordinal)];
        return unknown.Length == 0 ? parts : throw new ToolException($"Unknown SCRAM configurations: {string.Join(", ", unknown)}");
    }

    private static int IterationsOf(Dictionary<string, string> parts, string mechanism)
    {
        if (!parts.TryGetValue("iterations", out string? text))
        {
            return MinIterations;
        }

        if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int iterations))
        {
            throw new ToolException($"Failed to parse iterations count: {text}");
        }

        return iterations switch
        {
            < MinIterations => throw new ToolException($"The 'iterations' value must be >= {MinIterations} for add-scram using {mechanism}"),
            > MaxIterations => throw new ToolException($"The 'iterations' value must be <= {MaxIterations} for add-scram using {mechanism}"),
            _ => iterations,
        };
    }

    private static byte[] SaltedPassword(Dictionary<string, string> parts, HashAlgorithmName hash, int iterations, out byte[] salt)
    {
        byte[]? given = parts.TryGetValue("salt", out string? saltText) ? Base64(saltText, "salt") : null;
        salt = given ?? ScramSalt.New();
        if (parts.TryGetValue("password", out string? password))
        {
            int length = hash == HashAlgorithmName.SHA256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
            return Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, hash, length);
        }

        string salted = parts.GetValueOrDefault("saltedpassword") ?? throw new ToolException("You must supply one of 'password' or 'saltedpassword' to add-scram");
        return given is null ? throw new ToolException("You must supply 'salt' with 'saltedpassword' to add-scram") : Base64(salted, "saltedPassword");
    }

    private static byte[] Base64(string text, string what)
    {
        try
        {
            return Convert.FromBase64String(text);
        }
        catch (FormatException)
        {
            throw new ToolException($"Failed to decode given {what}: {text}");
        }
    }

    private static byte[] Mac(HashAlgorithmName hash, byte[] key, string of) => CryptographicOperations.HmacData(hash, key, Encoding.UTF8.GetBytes(of));
}
