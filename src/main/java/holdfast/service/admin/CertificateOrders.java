package holdfast.service.admin;

import holdfast.api.service.RequestRejectedException;

/// Orders the cluster's public certificate at an operator's request.
@FunctionalInterface
public interface CertificateOrders {
  /// Orders the certificate, even if none is due, and waits for the result.
  ///
  /// @throws RequestRejectedException the order failed for at least one name, or has not ended in
  ///   time
  void orderNow() throws RequestRejectedException, InterruptedException;
}
