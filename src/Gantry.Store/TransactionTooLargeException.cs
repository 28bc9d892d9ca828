namespace Gantry.Store;

/// <summary>A change exceeds the <see cref="CommitSizeLimits"/> of the backend. Nothing was saved.</summary>
internal sealed class TransactionTooLargeException(string message) : InvalidOperationException(message);
