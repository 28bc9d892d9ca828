namespace Gantry.Worker.Dns;

/// <summary>The response code (RCODE) of a DNS message.</summary>
internal enum ResponseCode : byte
{
    NoError = 0,
    FormatError = 1,
    ServerFailure = 2,
    NameError = 3,
    NotImplemented = 4,
    Refused = 5,

    /// <summary>Unsupported EDNS version. Part of this code is in the OPT record (RFC 6891 6.1.3).</summary>
    BadVersion = 16,
}
