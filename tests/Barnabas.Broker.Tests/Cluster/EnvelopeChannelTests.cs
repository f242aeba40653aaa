using System.Net;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Cluster;

public sealed class EnvelopeChannelTests
{
    [Fact]
    public async Task A_request_is_sent_again_to_the_next_controller_and_in_a_version_that_it_knows()
    {
        var channel = new ScriptedChannel();
        var time = new ImmediateTime();
        var client = new ClientConnection("SASL", new IPEndPoint(IPAddress.Parse("::ffff:10.0.0.7"), 1)) { Principal = KafkaPrincipal.User("a") with { IsByToken = true } };
        var controller = new RemoteController(channel, new(Threads.System, time), time).For(new(ApiKey.UpdateFeatures, 2, 7, "test", client, origin: null, HandlerCalls.Threads));

        var updating = controller.UpdateFeaturesAsync(new(), 2);
        await channel.AnswerAsync<EnvelopeRequest>(new EnvelopeResponse { ErrorCode = ErrorCode.NotController });
        var newest = await channel.AnswerAsync<EnvelopeRequest>(new EnvelopeResponse { ErrorCode = ErrorCode.UnsupportedVersion });
        var older = await channel.AnswerAsync<EnvelopeRequest>(new EnvelopeResponse { ResponseData = Convert.FromHexString("0000000700" + "00000000" + "001F" + "000100") });

        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (await updating).ErrorCode);
        Assert.Equal((2, 1), (newest.RequestData.Span[3], older.RequestData.Span[3]));
        Assert.Equal([10, 0, 0, 7], older.ClientHostAddress.ToArray());
        Assert.Equal([0, 0, 5, .. "User"u8, 2, .. "a"u8, 1, 0], older.RequestPrincipal!.Value.ToArray());
    }
}
