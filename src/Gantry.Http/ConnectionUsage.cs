namespace Gantry.Http;

/// <summary>What a connection is charged.</summary>
/// <param name="Connections">0 while it has an exempt request, otherwise 1.</param>
/// <param name="Since">The timestamp at which it became idle, or began to receive what it holds.</param>
internal readonly record struct ConnectionUsage(long Bytes, int Connections, long Since);
