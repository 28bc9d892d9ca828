namespace Gantry.Model.Nodes;

/// <summary>Network and disk traffic over the last ten seconds.</summary>
public sealed record IoRates(
    double ReceivedBytesPerSecond,
    double SentBytesPerSecond,
    double ReadBytesPerSecond,
    double WrittenBytesPerSecond
);
