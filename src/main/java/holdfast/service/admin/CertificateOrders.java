package holdfast.service.admin;

import holdfast.api.service.RequestRejectedException;

/// Orders the cluster's public certificate at an operator's request.
@FunctionalInterface
public interface CertificateOrders {
  /// Orders the certificate, even if no renewal is due, and waits for the result.
  ///
  /// @throws RequestRejectedException if the order failed for at least one name, or timed out
  void orderNow() throws RequestRejectedException, InterruptedException;
}
