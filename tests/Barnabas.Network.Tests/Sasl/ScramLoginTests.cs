using System.Text;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.Scram;

namespace Barnabas.Network.Tests.Sasl;

/// <summary>The client's side of the example in RFC 7677.</summary>
public sealed class ScramLoginTests
{
    private const string ClientNonce = "rOprNGfwEbeRWgbNEkqO";
    private const string Nonce = $"{ClientNonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private const string Challenge = $"r={Nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

    [Fact]
    public async Task The_messages_are_those_of_the_RFC() => Assert.Equal(
        [$"n,,n=user,r={ClientNonce}", $"c=biws,r={Nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="],
        await LogInAsync(Challenge, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));

    [Theory]
    [InlineData(Challenge, "did not prove")]
    [InlineData("r=another,s=AAAA,i=4096", "invalid nonce")]
    [InlineData($"r={Nonce},s=AAAA,i=1", "iteration count")]
    [InlineData($"r={Nonce},s=AAAA,i=2000000000", "iteration count")]
    public async Task A_server_that_does_not_know_the_credential_is_refused(string challenge, string expected) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<SaslException>(() => LogInAsync(challenge, "v=AAAA"))).Message);

    private static async Task<List<string>> LogInAsync(params string[] replies)
    {
        SaslSettings settings = new()
        {
            Mechanism = SaslMechanisms.ScramSha256,
            MechanismKey = "sasl.mechanism",
            Jaas = JaasParser.ParseProperty("M required username=user password=pencil;", "sasl.jaas.config"),
            Values = static _ => null,
            Properties = new(new Dictionary<string, string>()),
            Time = TimeProvider.System,
        };
        ScriptedChannel channel = new(replies);
        await new ScramLogin(settings) { Nonces = static () => ClientNonce }.RunAsync(channel, CancellationToken.None);
        return channel.Sent;
    }

    private sealed class ScriptedChannel(string[] replies) : ISaslChannel
    {
        public List<string> Sent { get; } = [];

        public string Host => "broker";

        public Task<byte[]> ExchangeAsync(byte[] message)
        {
            Sent.Add(Encoding.UTF8.GetString(message));
            return Task.FromResult(Encoding.UTF8.GetBytes(replies[Sent.Count - 1]));
        }
    }
}
