using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Records.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>
/// Adds the handlers of a hosted consumer or a queue service. A record goes to the first handler whose type its value has, as an exception goes to the first
/// matching <c>catch</c>. A record without a handler is a failure, unless <see cref="SkipUnknownTypes"/> is called.
/// </summary>
public sealed class ConsumerServiceBuilder<TKey, TValue>
{
    private readonly IServiceCollection _services;
    private readonly HandlerTable<TKey, TValue> _handlers;

    internal ConsumerServiceBuilder(IServiceCollection services, HandlerTable<TKey, TValue> handlers)
    {
        _services = services;
        _handlers = handlers;
    }

    /// <summary>Resolves the options of the service's consumer.</summary>
    internal Func<IServiceProvider, ClientOptions> Client { get; init; } = null!;

    /// <summary>Null unless the service reads a queue.</summary>
    internal Dictionary<string, string>? GroupSettings { get; init; }

    /// <summary>
    /// Reads each value as JSON of the type that a header names. The types are those that have a handler. A
    /// <c>ValueDeserializer</c> is not needed; if there is one, it reads the records without the header.
    /// </summary>
    /// <param name="header">The header's key, such as <c>type</c>, <c>ce_type</c> or <c>__TypeId__</c>.</param>
    /// <param name="nameOf">The header's value for a type; null for the name of the class, without its namespace.</param>
    /// <param name="json">Null for the defaults. A trimmed application needs options with a source-generated resolver.</param>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns reflection off, so the start fails without a resolver.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Trimming turns reflection off, so the start fails without a resolver.")]
    public ConsumerServiceBuilder<TKey, TValue> TypesByHeader(string header, Func<Type, string>? nameOf = null, JsonSerializerOptions? json = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(header);
        _handlers.Types.Header = (header, nameOf ?? (static type => type.Name), type => AnyCaseJson.Of(type, json));
        return this;
    }

    /// <summary>
    /// Passes over the records whose type has no handler, instead of failing them. They are counted, and the first of each
    /// type is logged. A record that names no type, or is malformed, still fails.
    /// </summary>
    public ConsumerServiceBuilder<TKey, TValue> SkipUnknownTypes()
    {
        _handlers.Types.SkipsUnknown = true;
        return this;
    }

    /// <summary>Adds a handler for all values, null included. It is registered as a scoped service unless it is registered already.</summary>
    public ConsumerServiceBuilder<TKey, TValue> Handle<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>()
        where THandler : class, ISingleRecordHandler<TKey, TValue> => Handle<TValue, THandler>();

    /// <summary>Adds a handler for the values of a derived type. It is registered as a scoped service unless it is registered already.</summary>
    public ConsumerServiceBuilder<TKey, TValue> Handle<TDerived, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>()
        where TDerived : TValue
        where THandler : class, ISingleRecordHandler<TKey, TDerived>
    {
        _services.TryAddScoped<THandler>();
        return Handle<TDerived>(static (record, services, cancellation) => services.GetRequiredService<THandler>().HandleAsync(record, cancellation));
    }

    /// <summary>Adds a handler for all values, null included.</summary>
    /// <param name="handler">Like <see cref="ISingleRecordHandler{TKey, TValue}.HandleAsync"/>, and also gets the services of the record's scope.</param>
    public ConsumerServiceBuilder<TKey, TValue> Handle(Func<ConsumerRecord<TKey, TValue>, IServiceProvider, CancellationToken, Task> handler) =>
        Handle<TValue>(handler);

    /// <summary>Adds a handler for the values of a derived type.</summary>
    /// <param name="handler">Like <see cref="ISingleRecordHandler{TKey, TValue}.HandleAsync"/>, and also gets the services of the record's scope.</param>
    public ConsumerServiceBuilder<TKey, TValue> Handle<TDerived>(Func<ConsumerRecord<TKey, TDerived>, IServiceProvider, CancellationToken, Task> handler)
        where TDerived : TValue
    {
        ArgumentNullException.ThrowIfNull(handler);
        _handlers.Add(handler);
        return this;
    }

    /// <summary>
    /// Adds a handler that gets many records at a time. It must be the service's only handler, and a queue service cannot have
    /// one. It is registered as a scoped service unless it is registered already.
    /// </summary>
    /// <remarks>
    /// The host does not start if the service also has a filter, or one of the options <c>Concurrency</c>,
    /// <c>Retries</c>, <c>RetryTopicDelays</c>, <c>DeadLetters</c> and <c>RetryIf</c>.
    /// </remarks>
    public ConsumerServiceBuilder<TKey, TValue> HandleBatches<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>()
        where THandler : class, IBatchHandler<TKey, TValue>
    {
        _services.TryAddScoped<THandler>();
        return HandleBatches(typeof(THandler).Name, static services => services.GetRequiredService<THandler>());
    }

    /// <summary>
    /// Adds a filter around all handlers of single records, for logging scopes, tenants or validation. Filters run in the order
    /// in which they were added, at every attempt, in the handler's scope and before the handler is resolved.
    /// </summary>
    /// <param name="filter">
    /// Gets the record, the services of its scope, a function that runs the remaining filters and the handler, and the
    /// handler's token. It decides the outcome as a handler does: the record is handled if it returns, and fails if it throws.
    /// </param>
    public ConsumerServiceBuilder<TKey, TValue> AddFilter(
        Func<ConsumerRecord<TKey, TValue>, IServiceProvider, Func<Task>, CancellationToken, Task> filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        _handlers.AddFilter(filter);
        return this;
    }

    /// <summary>
    /// Takes an exception of a handler or filter for the outage of a dependency, also if it is an inner exception. The record
    /// or batch keeps its handler's place, and is tried again after a backoff for as long as it fails in this way. That uses
    /// up no retries. A queue uses up no delivery, except by a restart on Apache Kafka. Each call adds an exception.
    /// </summary>
    /// <param name="when">Narrows the exceptions. Leave out those that a record can cause, or it is tried for ever.</param>
    public ConsumerServiceBuilder<TKey, TValue> PauseOn<TException>(Func<TException, bool>? when = null)
        where TException : Exception
    {
        _handlers.Outages.Add(failure => failure is TException match && (when is null || when(match)));
        return this;
    }

    /// <summary>
    /// Creates the topics that are missing before the host starts its services, with this service's connection settings.
    /// During an outage the host starts without them, and keeps trying. An existing topic that differs causes a warning.
    /// </summary>
    public ConsumerServiceBuilder<TKey, TValue> DeclareTopics(params IEnumerable<NewTopic> topics)
    {
        DeclaredTopics.Register(_services, topics, Client);
        return this;
    }

    /// <summary>
    /// Gives a queue's group these settings, such as <c>share.delivery.count.limit</c>, before the service joins it. If the
    /// group has another value of its own, or the brokers refuse one, the service warns and runs with the group's.
    /// </summary>
    /// <exception cref="ClientConfigurationException">This is not a queue service.</exception>
    public ConsumerServiceBuilder<TKey, TValue> DeclareGroup(params IEnumerable<(string Key, string Value)> settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        Dictionary<string, string> declared = GroupSettings ?? throw new ClientConfigurationException(
            "DeclareGroup needs a queue service. A hosted consumer takes its settings from its ConsumerOptions.");
        foreach (var (key, value) in settings)
        {
            declared[key] = value;
        }

        return this;
    }

    private ConsumerServiceBuilder<TKey, TValue> HandleBatches(string name, Func<IServiceProvider, IBatchHandler<TKey, TValue>> resolve)
    {
        _handlers.AddForBatches(name, resolve);
        return this;
    }

    /// <summary>Returns the application's services, for what the inbox needs there.</summary>
    internal IServiceCollection SetInbox(IInbox inbox)
    {
        _handlers.Inbox = _handlers.Inbox is null ? inbox : throw new InvalidOperationException("UseInbox was called twice for one service.");
        return _services;
    }
}
