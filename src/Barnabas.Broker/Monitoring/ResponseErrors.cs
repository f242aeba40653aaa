using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Monitoring;

/// <summary>Finds the error codes at every level of a response: directly for Produce and Fetch, which are hot, and by reflection for all others. Thread-safe.</summary>
internal static class ResponseErrors
{
    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> Properties = new();

    /// <summary>Returns null if everything succeeded.</summary>
    public static List<ErrorCode>? Of(IResponse response)
    {
        List<ErrorCode>? errors = null;
        Collect(response, ref errors);
        return errors;
    }

    private static void Collect(object? part, ref List<ErrorCode>? errors)
    {
        switch (part)
        {
            case ProduceResponse produced:
                Collect(produced.Responses, ref errors);
                break;
            case ProduceResponse.TopicProduceResponse topic:
                Collect(topic.PartitionResponses, ref errors);
                break;
            case ProduceResponse.PartitionProduceResponse partition:
                Add(partition.ErrorCode, ref errors);
                break;
            case FetchResponse fetched:
                Add(fetched.ErrorCode, ref errors);
                Collect(fetched.Responses, ref errors);
                break;
            case FetchResponse.FetchableTopicResponse topic:
                Collect(topic.Partitions, ref errors);
                break;
            case FetchResponse.PartitionData partition:
                Add(partition.ErrorCode, ref errors);
                break;
            case ErrorCode error:
                Add(error, ref errors);
                break;
            case IList parts:
                for (int i = 0; i < parts.Count; i++)
                {
                    Collect(parts[i], ref errors);
                }

                break;
            case IMessage:
                foreach (var property in Properties.GetOrAdd(part.GetType(), static type => Array.FindAll(type.GetProperties(), MayHoldErrors)))
                {
                    Collect(property.GetValue(part), ref errors);
                }

                break;
        }
    }

    private static bool MayHoldErrors(PropertyInfo property) =>
        property.PropertyType == typeof(ErrorCode) || (property.PropertyType.GenericTypeArguments is [var element] && element.IsAssignableTo(typeof(IMessage)));

    private static void Add(ErrorCode error, ref List<ErrorCode>? errors)
    {
        if (error != ErrorCode.None)
        {
            (errors ??= []).Add(error);
        }
    }
}
