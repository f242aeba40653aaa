namespace Shop;

/// <summary>Relies on a namespace that another file imports, which only builds if IDE0005 is no error.</summary>
internal sealed record Mixed(ConsumerOptions Consumer);
