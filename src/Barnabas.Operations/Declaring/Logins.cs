using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Operations.Declaring;

/// <summary>Finds out which users already have their declared passwords. Thread-safe.</summary>
/// <param name="admin">The caller's client.</param>
/// <param name="options">That client's options, for trying a login on a cluster that does not answer the query.</param>
/// <param name="cancellation">Ends the search.</param>
internal sealed class Logins(AdminClient admin, AdminOptions options, CancellationToken cancellation)
{
    private const int UsersPerRequest = 100;

    /// <summary>Asks any broker. Returns null if that broker runs Apache Kafka or an earlier release.</summary>
    public static async Task<LoginReply?> AskAsync(AdminClient admin, LoginQuery.AskedCredential[] asked, CancellationToken cancellation)
    {
        var query = ExtensionField.Of(ExtensionTags.Logins, new LoginQuery { Credentials = [.. asked] });
        await admin.Cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        using var answer = await admin.Cluster.AskHedgedAsync<DescribeClusterResponse>(
            ApiKey.DescribeCluster, _ => new DescribeClusterRequest { UnknownTaggedFields = [query] }, cancellation).ConfigureAwait(false);

        // The salts must outlive the response's buffer.
        LoginReply? reply = ExtensionField.Find<LoginReply>(ExtensionTags.Logins, answer.Response.UnknownTaggedFields);
        reply?.Credentials.ForEach(static one => one.Salt = one.Salt.ToArray());
        return reply;
    }

    /// <summary>Returns the existing credentials whose password is not known to be the declared one.</summary>
    public async Task<HashSet<(string, ScramMechanism)>> FindChangedAsync(ClusterState state, Declaration declared)
    {
        Credential[] credentials =
        [
            .. from user in declared.Users
               where user.Value.Password is not null
               from mechanism in state.MechanismsOf(user.Key)
               select new Credential(user.Key, mechanism, user.Value.Password!),
        ];
        HashSet<(string, ScramMechanism)> changed = [];
        foreach (Credential[] some in credentials.Chunk(UsersPerRequest))
        {
            bool[] matches = await CompareAsync(some).ConfigureAwait(false) ?? await Task.WhenAll(some.Select(LogsInAsync)).ConfigureAwait(false);
            changed.UnionWith(some.Where((_, index) => !matches[index]).Select(static one => (one.User, one.Mechanism)));
        }

        return changed;
    }

    private static byte[] StoredKeyOf(Credential credential, LoginReply.CheckedCredential stored)
    {
        var hash = ScramHash.Of(DeclaredUser.NameOf(credential.Mechanism));
        return hash.StoredKey(hash.SaltedPassword(credential.Password, stored.Salt.Span, Math.Clamp(stored.Iterations, 1, DeclaredUser.MaxIterations)));
    }

    private async Task<bool[]?> CompareAsync(Credential[] credentials)
    {
        var asked = Array.ConvertAll(credentials, static one => new LoginQuery.AskedCredential { Name = one.User, Mechanism = (sbyte)one.Mechanism });
        if (await AskAsync(admin, asked, cancellation).ConfigureAwait(false) is not { ErrorCode: ErrorCode.None } salts)
        {
            return null;
        }

        Parallel.For(0, asked.Length, index => asked[index].StoredKey = StoredKeyOf(credentials[index], salts.Credentials[index]));
        return await AskAsync(admin, asked, cancellation).ConfigureAwait(false) is { ErrorCode: ErrorCode.None } reply
            ? [.. reply.Credentials.Select(static one => one.Matches)]
            : null;
    }

    private async Task<bool> LogsInAsync(Credential credential)
    {
        if (options.SecurityProtocol is not (SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl))
        {
            return false;
        }

        SaslOptions login = credential.Mechanism == ScramMechanism.Sha256
            ? SaslOptions.ScramSha256(credential.User, credential.Password)
            : SaslOptions.ScramSha512(credential.User, credential.Password);
        await using var user = new AdminClient(options with { Sasl = login, Logging = NullLoggerFactory.Instance });
        try
        {
            await user.DescribeClusterAsync(null, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (KafkaAuthenticationException)
        {
            return false;
        }
    }

    private sealed class Credential(string user, ScramMechanism mechanism, string password)
    {
        public string User => user;

        public ScramMechanism Mechanism => mechanism;

        public string Password => password;
    }
}
