using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Security;

/// <summary>
/// Both ends of SASL's DIGEST-MD5 (RFC 2831), ZooKeeper's only mechanism with passwords: a challenge, the client's proof, and the server's proof. Stateless.
/// </summary>
internal static partial class DigestMd5
{
    private const string Realm = "zk-sasl-md5";
    private const string Service = "zookeeper/" + Realm;
    private const string ClientMethod = "AUTHENTICATE";
    private const int MaxToken = 4096;

    public static string NewNonce() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(30));

    public static byte[] Challenge(string nonce) => Encoding.UTF8.GetBytes($"realm=\"{Realm}\",nonce=\"{nonce}\",charset=utf-8,algorithm=md5-sess");

    /// <summary>Returns whether both ends have proved that they know the password.</summary>
    public static async Task<bool> LogInAsync(NetworkCredential login, Func<Operation, Task<Reply>> ask)
    {
        Reply challenge = await ask(new(OpCode.Sasl) { Data = [] }).ConfigureAwait(false);
        if (!Parse(challenge.Data).TryGetValue("nonce", out string? nonce))
        {
            return false;
        }

        string response = $"charset=utf-8,username={Quote(login.UserName)},realm=\"{Realm}\",nonce={Quote(nonce)},nc=00000001,cnonce=\"{NewNonce()}\",digest-uri=\"{Service}\",qop=auth";
        Dictionary<string, string> fields = Parse(Encoding.UTF8.GetBytes(response));
        Reply verdict = await ask(new(OpCode.Sasl) { Data = Encoding.UTF8.GetBytes($"{response},response={Proof(ClientMethod, fields, nonce, login.Password)}") }).ConfigureAwait(false);
        return Parse(verdict.Data).GetValueOrDefault("rspauth") == Proof("", fields, nonce, login.Password);
    }

    /// <summary>Returns the user and the server's last token, or null if the client's proof is wrong.</summary>
    public static (string User, byte[] Token)? Verify(byte[]? response, string nonce, IReadOnlyDictionary<string, string> passwords)
    {
        Dictionary<string, string> fields = Parse(response);
        return fields.TryGetValue("username", out string? user) && passwords.TryGetValue(user, out string? password) && fields.GetValueOrDefault("authzid", user) == user
            && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(fields.GetValueOrDefault("response", "")), Encoding.UTF8.GetBytes(Proof(ClientMethod, fields, nonce, password)))
            ? (user, Encoding.UTF8.GetBytes("rspauth=" + Proof("", fields, nonce, password)))
            : null;
    }

    private static string Proof(string method, Dictionary<string, string> fields, string nonce, string password)
    {
        string clientNonce = fields.GetValueOrDefault("cnonce", "");
        byte[] secret = MD5.HashData([.. Narrow(fields.GetValueOrDefault("username", "")), .. Narrow($":{fields.GetValueOrDefault("realm")}:"), .. Narrow(password)]);
        string key = Hash($":{nonce}:{clientNonce}{(fields.TryGetValue("authzid", out string? actor) ? ":" + actor : "")}", secret);
        return Hash($"{key}:{nonce}:00000001:{clientNonce}:auth:{Hash($"{method}:{fields.GetValueOrDefault("digest-uri")}")}");
    }

    private static string Hash(string text, ReadOnlySpan<byte> before = default) => Convert.ToHexStringLower(MD5.HashData([.. before, .. Encoding.UTF8.GetBytes(text)]));

    /// <summary>The RFC hashes names and passwords in Latin-1 if they can be encoded in it.</summary>
    private static byte[] Narrow(string text) => (text.All(character => character <= 0xff) ? Encoding.Latin1 : Encoding.UTF8).GetBytes(text);

    private static string Quote(string text) => $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    private static Dictionary<string, string> Parse(byte[]? token) => Field().Matches(token is { Length: <= MaxToken } ? Encoding.UTF8.GetString(token) : "")
        .DistinctBy(field => field.Groups["name"].Value)
        .ToDictionary(field => field.Groups["name"].Value, field => string.Concat(field.Groups["value"].Captures.Select(piece => piece.Value)));

    [GeneratedRegex("""\G[\s,]*(?<name>[\w-]+)=("(\\(?<value>.)|(?<value>[^"\\]))*"|(?<value>[^,]*))""")]
    private static partial Regex Field();
}
