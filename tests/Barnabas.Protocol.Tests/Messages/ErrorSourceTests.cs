using System.Collections;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Tests.Messages;

public sealed class ErrorSourceTests
{
    [Fact]
    public void Every_response_collects_the_errors_that_reflection_finds()
    {
        RandomMessages random = new(20261225);
        foreach (MessageCatalog message in MessageCatalog.All.Where(m => m.Type.IsAssignableTo(typeof(IResponse))))
        {
            for (short version = message.Lowest; version <= message.Highest; version++)
            {
                IMessage response = random.Next(message, version);
                List<ErrorCode>? errors = null;
                (response as IErrorSource)?.CollectErrors(ref errors);
                Assert.Equal(ErrorsIn(response), errors ?? []);
            }
        }
    }

    [Fact]
    public void A_success_needs_no_list()
    {
        List<ErrorCode>? errors = null;
        ((IErrorSource)new ProduceResponse { Responses = [new() { PartitionResponses = [new()] }] }).CollectErrors(ref errors);
        Assert.Null(errors);
    }

    private static IEnumerable<ErrorCode> ErrorsIn(object? part) => part switch
    {
        ErrorCode error and not ErrorCode.None => [error],
        IList parts => parts.Cast<object>().SelectMany(ErrorsIn),
        IMessage => part.GetType().GetProperties().SelectMany(property => ErrorsIn(property.GetValue(part))),
        _ => [],
    };
}
