using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Administration;

/// <summary>The outcome for one key of a call: a value or an error. Immutable.</summary>
public sealed class Outcome<T>
{
    private readonly T? _value;

    public Outcome(T value) => _value = value;

    public Outcome(KafkaException error) => Error = error;

    /// <summary>The error, or null on success.</summary>
    public KafkaException? Error { get; }

    [MemberNotNullWhen(false, nameof(Error))]
    public bool IsSuccess => Error is null;

    /// <exception cref="KafkaException">The outcome is an error.</exception>
    public T Value => EnsureSuccess();

    /// <summary>Returns the value.</summary>
    /// <exception cref="KafkaException">The outcome is an error.</exception>
    public T EnsureSuccess() => Error is null ? _value! : throw Error.Told(Error.Message);

    public override string ToString() => Error is null ? $"{_value}" : $"{Error.Code}: {Error.Message}";
}
