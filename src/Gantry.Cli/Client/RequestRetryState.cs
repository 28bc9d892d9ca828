using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;

namespace Gantry.Cli.Client;

/// <summary>Decides whether, when and where one request is sent again after a failure.</summary>
internal sealed class RequestRetryState(ApiRequest request, ServerAddressList servers)
{
    private const int MaxLeaderChanges = 10;
    private const int MaxLostConnections = 2;

    private static readonly TimeSpan DelayStep = TimeSpan.FromMilliseconds(100);

    private readonly List<ApiAddress> _withoutLeader = [];
    private ApiAddress? _lost;
    private CliException? _previous;
    private int _leaderChanges;
    private int _lostConnections;
    private int _signatures;

    /// <summary>The addresses for the next attempt, in order.</summary>
    public List<ApiAddress> GetAddresses()
    {
        var addresses = servers.GetAll();
        addresses.RemoveAll(_withoutLeader.Contains);
        if (_lost is not null && addresses.Remove(_lost))
            addresses.Add(_lost);
        return addresses;
    }

    /// <param name="address">The server that got the request; null if none could be reached.</param>
    /// <returns>The time to wait before the next attempt.</returns>
    /// <exception cref="CliException">The request is not repeated.</exception>
    public TimeSpan GetDelayOrThrow(CliException failure, ApiAddress? address)
    {
        // A stopped server fails the command at once, with the error that says what became of the request.
        if (address is null)
            throw AddOutcomeHint(_previous ?? failure);
        _previous = failure;
        return FindDelay(failure, address) ?? throw AddOutcomeHint(failure);
    }

    private TimeSpan? FindDelay(CliException failure, ApiAddress address)
    {
        if (failure.Code == FailoverProtocol.NoLeader)
        {
            _withoutLeader.Add(address);
            return GetAddresses().Count > 0 ? TimeSpan.Zero : null;
        }

        if (failure.Code == ApiClient.SignatureTooOld)
            return ++_signatures <= MaxLeaderChanges ? TimeSpan.Zero : null;
        if (request.IsUpgrade)
            return null;
        if (failure.Code == FailoverProtocol.LeaderChanged)
            return _leaderChanges < MaxLeaderChanges ? _leaderChanges++ * DelayStep : null;
        _lost = address;
        return failure.InnerException is IOException && ++_lostConnections <= MaxLostConnections ? TimeSpan.Zero : null;
    }

    // The last server may report that it saved nothing, although an earlier attempt was saved.
    private CliException AddOutcomeHint(CliException failure) =>
        !request.OnlyReads
        && _leaderChanges + _lostConnections > 0
        && failure.Code is FailoverProtocol.NoLeader or FailoverProtocol.LeaderChanged or "store_unavailable"
            ? new CliException(failure.ExitCode, failure.Message, ApiClient.GetHint(request), failure)
            {
                Code = failure.Code,
            }
            : failure;
}
