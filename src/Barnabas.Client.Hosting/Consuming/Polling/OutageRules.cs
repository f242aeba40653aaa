using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The exceptions of handlers that mean that a dependency is down. Filled during registration, and thread-safe afterwards.</summary>
internal sealed class OutageRules
{
    private readonly List<Func<Exception, bool>> _rules = [];

    public void Add(Func<Exception, bool> rule) => _rules.Add(rule);

    public bool Include(Exception? failure) => failure switch
    {
        // Bytes that end too early cause an IOException, for example, and would do so for ever.
        null or RecordDeserializationException => false,
        OutageException => true,
        _ when _rules.Exists(rule => rule(failure)) => true,
        AggregateException several => several.InnerExceptions.Any(Include),
        _ => Include(failure.InnerException),
    };
}
