namespace Gantry.Model.NodeOperations;

/// <summary>How much an operation has copied. Data that changes meanwhile counts again, so the total can be exceeded.</summary>
public sealed record TransferProgress(long Bytes, long TotalBytes);
