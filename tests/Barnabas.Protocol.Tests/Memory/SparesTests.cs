using Barnabas.Memory;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Tests.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Tests.Memory;

public sealed class SparesTests
{
    [Fact]
    public void Used_produce_request_decodes_like_a_new_one() => DecodeIntoSpares<ProduceRequest>();

    [Fact]
    public void Used_fetch_request_decodes_like_a_new_one() => DecodeIntoSpares<FetchRequest>();

    [Fact]
    public void Used_produce_response_has_nothing_of_its_last_use()
    {
        ReturnRandom<ProduceResponse>();

        AssertIsNew(Spares.Take<ProduceResponse>());
        AssertIsNew(Spares.Take<ProduceResponse.TopicProduceResponse>());
        AssertIsNew(Spares.Take<ProduceResponse.PartitionProduceResponse>());
    }

    [Fact]
    public void Used_fetch_response_has_nothing_of_its_last_use()
    {
        ReturnRandom<FetchResponse>();

        AssertIsNew(Spares.Take<FetchResponse>());
        AssertIsNew(Spares.Take<FetchResponse.FetchableTopicResponse>());
        var partition = Spares.Take<FetchResponse.PartitionData>();
        Assert.Null(MessageComparison.Difference(new FetchResponse.PartitionData { AbortedTransactions = null }, partition));
    }

    [Fact]
    public void Large_request_leaves_a_bounded_number_of_objects()
    {
        var request = Spares.Take<FetchRequest>();
        FetchRequest.FetchTopic[] topics = [.. Enumerable.Range(0, 10_000).Select(static _ => Spares.Take<FetchRequest.FetchTopic>())];
        request.Topics.AddRange(topics);

        Spares.Return(request);

        Assert.Equal(0, request.Topics.Capacity);
        FetchRequest.FetchTopic[] later = [.. topics.Select(static _ => Spares.Take<FetchRequest.FetchTopic>())];
        Assert.Equal(Spares.MaxKept, later.Intersect(topics).Count());
    }

#if DEBUG
    [Fact]
    public void Returned_object_is_poisoned()
    {
        var answer = Spares.Take<ProduceResponse.PartitionProduceResponse>();
        answer.BaseOffset = 7;

        Spares.Return(answer);

        Assert.Equal((Spares.PoisonNumber, Spares.PoisonText), (answer.BaseOffset, answer.ErrorMessage));
    }

    [Fact]
    public void Second_return_fails()
    {
        var request = Spares.Take<ProduceRequest>();
        Spares.Return(request);

        Assert.Contains("returned twice", Assert.Throws<InvalidOperationException>(() => Spares.Return(request)).Message);
    }

    [Fact]
    public void Change_after_the_return_fails_the_next_use()
    {
        var request = Spares.Take<ProduceRequest>();
        Spares.Return(request);

        request.Acks = 1;

        Assert.Contains("changed after its return", Assert.Throws<InvalidOperationException>(Spares.Take<ProduceRequest>).Message);
    }
#endif

    /// <summary>A version leaves the fields that it lacks alone, so the versions come in random order.</summary>
    private static void DecodeIntoSpares<TRequest>()
        where TRequest : class, IRequest, IRecyclable, new()
    {
        var message = MessageCatalog.Find(typeof(TRequest).Name);
        var messages = new RandomMessages(seed: 1);
        var versions = new Random(1);
        for (int i = 0; i < 300; i++)
        {
            short version = (short)versions.Next(message.Lowest, message.Highest + 1);
            IMessage sent = messages.Next(message, version);
            var reader = new MessageReader(MessageCatalog.Encode(sent, version));

            TRequest received = Spares.Take<TRequest>();
            received.Decode(ref reader, version);

            Assert.Null(MessageComparison.Difference(sent, received, $"version {version}"));
            Spares.Return(received);
        }
    }

    private static void ReturnRandom<TResponse>()
        where TResponse : class, IRecyclable
    {
        var message = MessageCatalog.Find(typeof(TResponse).Name);
        var messages = new RandomMessages(seed: 1);
        for (short version = message.Lowest; version <= message.Highest; version++)
        {
            Spares.Return((TResponse)messages.Next(message, version));
        }
    }

    private static void AssertIsNew<T>(T spare)
        where T : new() => Assert.Null(MessageComparison.Difference(new T(), spare));
}
