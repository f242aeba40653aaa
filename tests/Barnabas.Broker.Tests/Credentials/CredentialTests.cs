using System.Security.Cryptography;
using Barnabas.Broker.Credentials;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Records;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Credentials;

public sealed class CredentialTests
{
    private readonly InMemoryController _cluster = new();

    /// <summary>User, password and salt are those of the example in RFC 7677; Python's hashlib computed the keys.</summary>
    [Fact]
    public async Task Only_keys_derived_from_a_SCRAM_password_are_stored()
    {
        byte[] salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2("pencil", salt, 4096, HashAlgorithmName.SHA256, 32);
        await new AlterUserScramCredentialsHandler(_cluster).AskAsync(
            0, new() { Upsertions = [new() { Name = "user", Mechanism = 1, Iterations = 4096, Salt = salt, SaltedPassword = salted }] });

        var stored = _cluster.Image.Scram.Credentials[("user", 1)];
        Assert.Equal("WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=", Convert.ToBase64String(stored.StoredKey.Span));
        Assert.Equal("wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=", Convert.ToBase64String(stored.ServerKey.Span));
    }

    /// <summary>Alice has the password 1 for both mechanisms, and Bob has none. The password 0 stands for a deletion.</summary>
    [Theory]
    [InlineData("alice", 2, "bob")]
    [InlineData("alice", 0, "bob")]
    [InlineData("alice", 1, "alice bob")]
    [InlineData("bob", 2, "alice bob")]
    public void A_users_tokens_end_with_any_of_that_users_passwords(string user, byte password, string kept)
    {
        VersionedRecord[] tokens = [Token("alice"), Token("bob")];
        var image = _cluster.Image.After(tokens);
        image = image.After([.. ScramControl.Alter(image, Setting("alice", mechanism: 1, 1)).Records]);
        image = image.After([.. ScramControl.Alter(image, Setting("alice", mechanism: 2, 1)).Records]);

        var deletion = new AlterUserScramCredentialsRequest { Deletions = [new() { Name = user, Mechanism = 1 }] };
        image = image.After([.. ScramControl.Alter(image, password == 0 ? deletion : Setting(user, mechanism: 1, password)).Records]);

        Assert.Equal(kept, string.Join(' ', image.DelegationTokens.Tokens.Keys.Order()));

        static VersionedRecord Token(string owner) => new(new DelegationTokenRecord { TokenId = owner, Owner = $"User:{owner}" }, 0);

        static AlterUserScramCredentialsRequest Setting(string name, sbyte mechanism, byte salted) =>
            new() { Upsertions = [new() { Name = name, Mechanism = mechanism, Iterations = 4096, SaltedPassword = new[] { salted } }] };
    }

    [Theory]
    [InlineData(SecurityProtocol.Ssl, "CN=a", false, "key", ErrorCode.None)]
    [InlineData(SecurityProtocol.Ssl, "ANONYMOUS", false, "key", ErrorCode.DelegationTokenRequestNotAllowed)]
    [InlineData(SecurityProtocol.SaslSsl, "a", true, "key", ErrorCode.DelegationTokenRequestNotAllowed)]
    [InlineData(SecurityProtocol.SaslSsl, "a", false, null, ErrorCode.DelegationTokenAuthDisabled)]
    public async Task A_token_needs_a_secret_and_a_log_in_by_other_means(SecurityProtocol protocol, string user, bool isByToken, string? secret, ErrorCode expected)
    {
        var client = new ClientConnection("ANY", null) { Protocol = protocol, Principal = KafkaPrincipal.User(user) with { IsByToken = isByToken } };
        using var body = new MessageWriter();
        new CreateDelegationTokenRequest().Encode(body, 3);
        var handler = new CreateDelegationTokenHandler(_cluster, new(secret, 1000, 1000));

        var response = (CreateDelegationTokenResponse?)await handler.HandleAsync(new(handler.Key, 3, 1, "test", client, origin: null, HandlerCalls.Threads), body.WrittenMemory);
        Assert.Equal((expected, expected == ErrorCode.None ? 1 : 0), (response!.ErrorCode, _cluster.Image.DelegationTokens.Tokens.Count));
    }

    [Theory]
    [InlineData(9_999, 100, 20, ErrorCode.None)]
    [InlineData(10_000, 0, 0, ErrorCode.PolicyViolation)]
    [InlineData(0, 101, 1, ErrorCode.PolicyViolation)]
    [InlineData(0, 1, 5000, ErrorCode.PolicyViolation)]
    public void Tokens_of_one_user_are_limited_in_number_and_size(int tokens, int renewers, int length, ErrorCode expected)
    {
        var image = _cluster.Image.After([.. Enumerable.Range(0, tokens).Select(static i => new VersionedRecord(new DelegationTokenRecord { TokenId = $"{i}", Requester = "User:a" }, 0))]);
        CreateDelegationTokenRequest.CreatableRenewers renewer = new() { PrincipalType = "User", PrincipalName = new('x', length) };
        var result = new TokenControl(image, new("key", 1, 1), "User:a", 0).Create(new() { Renewers = [.. Enumerable.Repeat(renewer, renewers)] }, "User:a", "new");
        Assert.Equal(expected, result.Reply.ErrorCode);
    }

    [Fact]
    public void Expired_tokens_are_removed_at_the_next_check()
    {
        var controller = new Controller(
            new() { NodeId = 1, ClusterId = "any", TokenExpiryCheckIntervalMs = 100 }, new ControllerConfigValidator(_cluster.Configuration), new Random(1));
        controller.Replay([Token("early", 950), Token("late", 1150)], 0, 1, 0);

        Assert.Equal(["early", "late"], LeftAt(1000));
        Assert.Equal(["early", "late"], LeftAt(1099));
        Assert.Equal(["late"], LeftAt(1100));
        Assert.Empty(LeftAt(1200));

        static VersionedRecord Token(string id, long expiryMs) => new(new DelegationTokenRecord { TokenId = id, ExpirationTimestamp = expiryMs, MaxTimestamp = 9000 }, 0);

        IEnumerable<string> LeftAt(long nowMs)
        {
            controller.Replay(controller.RemoveExpiredTokensWhenDue(new(nowMs, nowMs)).Records, nowMs, 1, nowMs);
            return controller.Image.DelegationTokens.Tokens.Keys.Order();
        }
    }
}
