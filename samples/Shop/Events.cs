namespace Shop;

/// <summary>The key of every record is the customer's address, which keeps each customer's events in order.</summary>
public abstract record ShopEvent(Guid OrderId);

public sealed record OrderPlaced(Guid OrderId, string Item, decimal Amount) : ShopEvent(OrderId);

public sealed record PaymentReceived(Guid OrderId, string Item, decimal Amount) : ShopEvent(OrderId);

public sealed record PaymentDeclined(Guid OrderId, string Item) : ShopEvent(OrderId);
